import APISchema
package import JSON
import Objects

extension CertificateRules {
    /// What a decision, or a signature, may change (`ValidateCertificateSigningRequestUpdate` and
    /// its neighbours): decisions are made by `approval` alone and are never taken back, and an
    /// issued certificate stays.
    @Sendable static func validateUpdate(
        _ document: JSON, _ old: JSON, _ subresource: String?, _ v: inout Validation
    ) {
        let conditions = document["status"]?.list("conditions") ?? []
        let before = old["status"]?.list("conditions") ?? []
        v.at("status") { v in
            v.at("conditions") { v in
                for type in ["Approved", "Denied", "Failed"] {
                    let isThere = conditions.contains { $0.text("type") == type }
                    let wasThere = before.contains { $0.text("type") == type }
                    if wasThere, !isThere {
                        v.forbidden("updates may not remove a condition of type \"\(type)\"")
                    } else if isThere, !wasThere, subresource == "status", type != "Failed" {
                        v.forbidden("updates may not add a condition of type \"\(type)\"")
                    }
                }
            }
            let certificate = old["status"]?["certificate"]
            if let certificate, document["status"]?["certificate"] != certificate {
                v.at("certificate") {
                    $0.forbidden("updates may not modify existing certificate content")
                }
            }
        }
    }

    /// Whoever writes the status leaves decisions as they are, whatever he says of them.
    static func keepDecisions(_ document: inout JSON, _ old: JSON) {
        let conditions = (old["status"] ?? [:]).list("conditions")
        let decisions = ["Approved", "Denied"].compactMap { type in
            conditions.first { $0.text("type") == type }
        }
        document.update("status") { status in
            status.updateEach("conditions") { condition in
                condition = decisions.first { $0["type"] == condition["type"] } ?? condition
            }
        }
    }

    /// Says when conditions changed where their writer does not (`populateConditionTimestamps`).
    package static func dateConditions(_ document: inout JSON, replacing old: JSON, at now: String)
    {
        let before = Dictionary(
            (old["status"] ?? [:]).list("conditions").map {
                ([$0.text("type"), $0.text("status")], $0)
            }, uniquingKeysWith: { first, _ in first })
        document.update("status") { status in
            status.updateEach("conditions") { condition in
                if condition["lastUpdateTime"]?.string == nil {
                    condition["lastUpdateTime"] = .string(now)
                }
                guard condition["lastTransitionTime"]?.string == nil else { return }
                let same = before[[condition.text("type"), condition.text("status")]]
                condition["lastTransitionTime"] = same?["lastTransitionTime"] ?? .string(now)
            }
        }
    }
}
