import Base
import JSON
import Objects

/// What a container has run after its start and before its end (`lifecycle`).
extension PodLifecycle {
    mutating func runPostStart(_ index: Int, _ turn: inout PodTurn) {
        let container = containers[index]
        guard let hook = container.spec.json["lifecycle"]?["postStart"],
            let id = container.instance?.id
        else { return }
        if let seconds = hook["sleep"]?["seconds"]?.integer {
            containers[index].isPostStartPending = true
            containers[index].postStartUntil = turn.instant + .seconds(max(0, seconds))
            return
        }
        containers[index].isPostStartPending = true
        do throws(ConfigurationError) {
            let request = try hookRequest(hook, container, id: id, timeout: .minutes(30))
            send(.postStart(container.name, id: id), request, &turn)
        } catch {
            let fault = RuntimeError(.misconfigured, error.message)
            onPostStart(index, isPlain: false, .failure(fault), &turn)
        }
    }

    mutating func onPostStart(
        _ index: Int, isPlain: Bool, _ result: Result<RuntimeResponse, RuntimeError>,
        _ turn: inout PodTurn
    ) {
        let container = containers[index]
        if let id = container.instance?.id,
            let hook = container.spec.json["lifecycle"]?["postStart"],
            let request = plainRequest(
                hook, container, id: id, after: result, timeout: .minutes(30), isPlain, &turn)
        {
            send(.postStart(container.name, id: id, isPlain: true), request, &turn)
            return
        }
        containers[index].isPostStartPending = false
        let hook = container.spec.json["lifecycle"]?["postStart"]
        guard let text = hookFailure(hook, container, result) else { return }
        containers[index].waiting = .init(reason: "PostStartHookError", message: text)
        containers[index].holdUntil = turn.instant + turn.limits.retryDelay
        turn.warn("FailedPostStartHook", "PostStartHook failed", container: container)
        beginStop(
            index, deadline: turn.instant + .seconds(pod.terminationGracePeriodSeconds),
            "FailedPostStartHook", &turn)
    }

    func preStop(of container: ContainerTrack) -> JSON? {
        container.spec.json["lifecycle"]?["preStop"]
    }

    /// A preStop hook that outlasts the grace period ends with its container, which is killed soon
    /// after.
    func hookTimeout(until deadline: Instant, _ turn: PodTurn) -> Span {
        graceLeft(until: deadline, turn) + .seconds(2 * turn.limits.gracePeriodMinSeconds)
    }

    mutating func onPreStop(
        _ index: Int, isPlain: Bool, _ result: Result<RuntimeResponse, RuntimeError>,
        _ turn: inout PodTurn
    ) {
        let container = containers[index]
        if let id = container.instance?.id, let hook = preStop(of: container),
            let stop = container.stop, stop.hook == .running,
            let request = plainRequest(
                hook, container, id: id, after: result,
                timeout: hookTimeout(until: stop.deadline, turn), isPlain, &turn)
        {
            send(.preStop(container.name, id: id, isPlain: true), request, &turn)
            return
        }
        if case .running = container.stop?.hook { containers[index].stop?.hook = .done }
        // The words of a hook's server stay out of Events: they may hold secrets.
        if hookFailure(preStop(of: container), container, result) != nil {
            turn.warn("FailedPreStopHook", "PreStopHook failed", container: container)
        }
    }

    // MARK: Requests

    /// - Parameter isPlain: without encryption, and so without credentials.
    func hookRequest(
        _ hook: JSON, _ container: ContainerTrack, id: String, timeout: Span, isPlain: Bool = false
    ) throws(ConfigurationError) -> RuntimeRequest {
        let request = try handlerRequest(hook, container, id: id, timeout: timeout)
        guard case .httpGet(var action) = request else { return request }
        if !action.headers.contains(where: { $0.name.lowercased() == "user-agent" }) {
            action.headers.append(HTTPHeader(name: "User-Agent", value: "kube-lifecycle/1.36"))
        }
        if isPlain {
            action.scheme = "http"
            action.headers.removeAll { $0.name.lowercased() == "authorization" }
        }
        return .httpGet(action)
    }

    /// A hook for HTTPS whose server speaks only HTTP is sent once more in the clear, since hooks
    /// had no scheme once (`runHTTPHandler`). Nil when there is no reason for it.
    private func plainRequest(
        _ hook: JSON, _ container: ContainerTrack, id: String,
        after result: Result<RuntimeResponse, RuntimeError>, timeout: Span, _ isPlain: Bool,
        _ turn: inout PodTurn
    ) -> RuntimeRequest? {
        let request = try? hookRequest(hook, container, id: id, timeout: timeout, isPlain: true)
        guard case .httpGet(let action)? = request else { return nil }
        if isPlain {
            guard case .success = result else { return nil }
            turn.warn(
                "LifecycleHTTPFallback",
                "request to HTTPS lifecycle hook \(action.host):\(action.port) got HTTP response, "
                    + "retry with HTTP succeeded")
            return nil
        }
        guard case .failure(let error) = result, timeout > .zero,
            error.message.contains("server gave HTTP response to HTTPS client")
        else { return nil }
        return request
    }

    /// Why a hook failed, nil when it succeeded. An HTTP hook has done its work when the server
    /// answers, whatever it says (`handlerRunner.Run`).
    private func hookFailure(
        _ hook: JSON?, _ container: ContainerTrack,
        _ result: Result<RuntimeResponse, RuntimeError>
    ) -> String? {
        let command = (hook?["exec"]?["command"]).strings.joined(separator: " ")
        var output = ""
        let fault: String
        switch result {
        case .success(.execution(let code, let bytes)) where code != 0:
            output = String(decoding: bytes, as: UTF8.self)
            fault = "command '\(command)' exited with \(code): \(output)"
        case .success: return nil
        case .failure(let error) where error.code == .answerIncomplete: return nil
        case .failure(let error): fault = error.message
        }
        let why = "for Container \"\(container.name)\" in Pod \"\(identity)\" failed - "
            + "error: \(fault)"
        if let get = hook?["httpGet"] {
            return "HTTP lifecycle hook (\(get["path"]?.string ?? "")) \(why)"
        }
        return "Exec lifecycle hook ([\(command)]) \(why), "
            + "message: \(FieldReference.quoted(output))"
    }
}
