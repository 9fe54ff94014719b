import APIServer
import Objects

extension StreamRequest {
    /// Whether the client asks for the log of the container's life before this one.
    var wantsPrevious: Bool {
        guard case .log(let options) = kind else { return false }
        return options.previous
    }

    /// What a client hears whose container or Pod does not run, in the words of Kubernetes'
    /// kubelet, which tools look for. Nil for logs, which stay.
    var refusal: APIResponse? {
        let words: String
        let podName = "\(pod.name)_\(pod.namespace)"
        switch kind {
        case .exec: words = "container not found (\(quotedText(container)))"
        case .attach: words = "container \(container) not found in pod \(podName)"
        case .portForward: words = "pod not found (\(quotedText(podName)))"
        case .log: return nil
        }
        return .text(words + "\n", code: 500)
    }
}
