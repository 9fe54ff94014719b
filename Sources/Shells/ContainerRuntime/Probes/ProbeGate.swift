package import Base
import HostSystem
import Kubelet
import NIOConcurrencyHelpers
import Objects

/// Holds back this node's probes and lifecycle hooks while a backup pauses Pods. It holds those of
/// all Pods, because one may depend on a database that is paused.
package final class ProbeGate: Sendable {
    private struct State {
        var opensAt: Instant = .zero
        /// How many are under way, by container ID or by host.
        var running: [String: Int] = [:]
    }

    private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())

    package init() {}

    package func close(until end: Instant) { state.withLockedValue { $0.opensAt = end } }

    package func open() { close(until: .zero) }

    /// Whether one is under way for any of these container IDs or hosts.
    package func isProbing(_ targets: [String]) -> Bool {
        state.withLockedValue { state in targets.contains { state.running[$0] != nil } }
    }

    /// Waits until the gate is open. Returns what to pass to ``leave(_:)``.
    func enter(_ request: RuntimeRequest) async -> String? {
        let target: String
        switch request {
        case .execSync(let name, _, _), .tcpConnect(let name, _, _), .grpcHealth(let name, _, _, _):
            target = name
        case .httpGet(let action): target = action.host
        default: return nil
        }
        while !admit(target) {
            guard (try? await Task.sleep(for: .milliseconds(20))) != nil else { return nil }
        }
        return target
    }

    func leave(_ target: String?) {
        guard let target else { return }
        state.withLockedValue {
            let count: Int = $0.running[target, default: 0] - 1
            $0.running[target] = count > 0 ? count : nil
        }
    }

    private func admit(_ target: String) -> Bool {
        state.withLockedValue {
            guard $0.opensAt <= .now else { return false }
            $0.running[target, default: 0] += 1
            return true
        }
    }
}
