import APISchema
import JSON
import Objects

/// Probes and hooks of a container (`validateProbe`, `validateLifecycle`).
extension ContainerRules {
    func validateProbes(_ v: inout Validation) {
        guard !isEphemeral else { return }
        for name in ["livenessProbe", "readinessProbe", "startupProbe"] {
            guard let probe = container[name] else { continue }
            v.at(name) { v in
                if isInit, !isSidecar {
                    return v.forbidden(
                        "may not be set for init containers without restartPolicy=Always")
                }
                validateHandler(probe, ["exec", "httpGet", "tcpSocket", "grpc"], &v)
                let isReadiness = name == "readinessProbe"
                if let seconds = probe["terminationGracePeriodSeconds"]?.integer {
                    Self.validate(gracePeriod: seconds, isReadiness: isReadiness, &v)
                }
                let threshold = probe["successThreshold"]?.integer ?? 1
                if !isReadiness, threshold > 1 {
                    v.at("successThreshold") { $0.invalid(.integer(threshold), "must be 1") }
                }
            }
        }
    }

    private static func validate(
        gracePeriod seconds: Int64, isReadiness: Bool, _ v: inout Validation
    ) {
        v.at("terminationGracePeriodSeconds") { v in
            if seconds <= 0 { v.invalid(.integer(seconds), "must be greater than 0") }
            // Who is not ready is not ended.
            if isReadiness { v.invalid(.integer(seconds), "must not be set for readinessProbes") }
        }
    }

    func validateLifecycle(_ v: inout Validation) {
        guard !isEphemeral, let lifecycle = container["lifecycle"] else { return }
        v.at("lifecycle") { v in
            if isInit, !isSidecar {
                return v.forbidden(
                    "may not be set for init containers without restartPolicy=Always")
            }
            for name in ["postStart", "preStop"] {
                guard let handler = lifecycle[name] else { continue }
                v.at(name) {
                    validateHandler(handler, ["exec", "httpGet", "tcpSocket", "sleep"], &$0)
                }
            }
        }
    }

    /// A probe or hook has exactly one way to act.
    private func validateHandler(_ handler: JSON, _ kinds: [String], _ v: inout Validation) {
        let present = handler.present(of: kinds)
        if present.isEmpty { v.required("must specify a handler type") }
        for extra in present.dropFirst() {
            v.at(extra) { $0.forbidden("may not specify more than 1 handler type") }
        }
        guard let kind = present.first, let action = handler[kind] else { return }
        v.at(kind) { v in
            if kind == "exec", action.list("command").isEmpty {
                v.at("command") { $0.required() }
            }
            if let port = action["port"], kind != "grpc" {
                v.at("port") { PortName.validate(port, &$0) }
            }
            if kind == "sleep" { validateSleep(action, &v) }
            for header in action.list("httpHeaders") { Self.validate(header: header, &v) }
        }
    }

    /// A pause that outlasts the grace period would be cut short.
    private func validateSleep(_ action: JSON, _ v: inout Validation) {
        let gracePeriod = Pod(["spec": pod]).terminationGracePeriodSeconds
        let seconds = action["seconds"]?.integer ?? 0
        guard !(0...gracePeriod).contains(seconds) else { return }
        v.invalid(
            .integer(seconds),
            "must be non-negative and less than terminationGracePeriodSeconds (\(gracePeriod))")
    }

    private static func validate(header: JSON, _ v: inout Validation) {
        let name = header.text("name")
        let isGood = name.utf8.allSatisfy {
            UInt8(ascii: "0")...UInt8(ascii: "9") ~= $0 || $0 == UInt8(ascii: "-")
                || UInt8(ascii: "a")...UInt8(ascii: "z") ~= $0 | 0x20
        }
        guard !isGood, !name.isEmpty else { return }
        v.at("httpHeaders") {
            $0.invalid(
                .string(name),
                "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. "
                    + "'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')")
        }
    }
}
