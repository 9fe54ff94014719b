import Base
import Kubelet
import NIOConcurrencyHelpers

/// The background pull. Its cancellation may overtake it.
struct WarmPull {
    var cancelledThrough: UInt64?
    var running: (number: UInt64, task: Task<ImageState?, any Error>)?

    fileprivate func enforce() {
        guard let running, let cancelledThrough, running.number <= cancelledThrough else { return }
        running.task.cancel()
    }
}

extension RuntimeClient {
    func warmImage(
        _ number: UInt64, _ image: String, _ credentials: [RegistryCredential],
        _ stallLimit: Span
    ) async throws -> ImageState? {
        let task: Task<ImageState?, any Error> = Task {
            try await pullImage(
                image, credentials, stallLimit: stallLimit, for: ImageNeed(), isResumable: true)
        }
        warmPull.withLockedValue { pull in
            pull.running = (number, task)
            pull.enforce()
        }
        return try await withTaskCancellationHandler {
            try await task.value
        } onCancel: {
            task.cancel()
        }
    }

    func cancelWarmImage(_ number: UInt64) {
        warmPull.withLockedValue { pull in
            pull.cancelledThrough = max(number, pull.cancelledThrough ?? 0)
            pull.enforce()
        }
    }
}
