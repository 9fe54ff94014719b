import APISchema
import APITypes
import JSON
import Objects

extension ResourceDefinition {
    static let namespaces = ResourceDefinition(
        .namespaces, shortNames: ["ns"],
        verbs: ["create", "delete", "get", "list", "patch", "update", "watch"],
        subresources: [
            .status("Namespace"), Subresource("finalize", kind: "Namespace", verbs: ["update"]),
        ],
        schema: CoreV1.namespace,
        columns: [
            .name, TableColumn("Status", "Whether the namespace is in use or going."), .age,
        ],
        selectableFields: [SelectableField("status.phase")],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(
                immortal: ["default", "kube-system", "kube-public"],
                isHeld: { !($0["spec"]?.list("finalizers") ?? []).isEmpty },
                prepareForWaiting: { document in
                    document[path: ["metadata", "deletionGracePeriodSeconds"]] = nil
                    document[path: ["status", "phase"]] = "Terminating"
                }),
            nameFormat: .dnsLabel,
            defaults: { document in
                document.update("status") { if $0.text("phase").isEmpty { $0["phase"] = "Active" } }
                let name = document["metadata"]?.text("name") ?? ""
                guard !name.isEmpty else { return }
                document[path: ["metadata", "labels", "kubernetes.io/metadata.name"]] =
                    .string(name)
            },
            prepareForCreate: { document in
                document["status"] = ["phase": "Active"]
                let finalizers = document["spec"]?.list("finalizers") ?? []
                if !finalizers.contains("kubernetes") {
                    document[path: ["spec", "finalizers"]] = .array(finalizers + ["kubernetes"])
                }
            },
            prepareForUpdate: { document, old, subresource in
                guard subresource != "finalize" else { return }
                document[path: ["spec", "finalizers"]] = old["spec"]?["finalizers"]
            },
            validate: { document, v in
                v.at("spec") { validateFinalizerNames(of: document["spec"] ?? [:], &$0) }
            },
            validateStatus: StatusRules.validateNamespace, cells: { document, now in
                let phase = document["status"]?.text("phase") ?? ""
                return [document.name, .string(phase), document.age(at: now)]
            }))

    static let nodes = ResourceDefinition(
        .nodes, shortNames: ["no"],
        subresources: [.status("Node"), .proxy("NodeProxyOptions")], schema: CoreV1.node,
        columns: NodeTable.columns,
        selectableFields: [
            SelectableField("spec.unschedulable") {
                ($0["spec"]?.flag("unschedulable") ?? false) ? "true" : "false"
            }
        ],
        strategy: ResourceStrategy(
            defaults: { document in
                document.update("spec", completeNetworks)
                // Kubelets are no longer configured through the API.
                document[path: ["spec", "configSource"]] = nil
                document[path: ["status", "config"]] = nil
                guard let capacity = document["status"]?["capacity"],
                    document["status"]?["allocatable"] == nil
                else { return }
                document[path: ["status", "allocatable"]] = capacity
            },
            prepareForUpdate: { document, old, _ in
                // Who replaces a Node by a file knows nothing of its network.
                guard (document["spec"] ?? [:]).present(of: ["podCIDR", "podCIDRs"]).isEmpty
                else { return }
                for name in ["podCIDR", "podCIDRs"] {
                    guard let before = old["spec"]?[name] else { continue }
                    document[path: ["spec", name]] = before
                }
            },
            validate: { document, v in
                var taints: Set<String> = []
                // Kubernetes blames the metadata.
                v.rename("spec.taints", to: "metadata.taints")
                v.at("metadata") { v in
                    v.each("taints", of: document["spec"] ?? [:]) { v, taint in
                        let identity = "\(taint.text("key")):\(taint.text("effect"))"
                        guard !taints.insert(identity).inserted else { return }
                        v.duplicate(taint, "taints must be unique by key and effect pair")
                    }
                }
                v.at("spec") { v in
                    v.each("podCIDRs", of: document["spec"] ?? [:]) { v, block in
                        guard let fault = AddressBlock.fault(of: block.string ?? "") else { return }
                        v.invalid(block, fault)
                    }
                }
            },
            validateUpdate: { document, old, subresource, v in
                guard subresource == nil else { return }
                v.at("spec") { v in
                    if document["spec"]?["externalID"] != old["spec"]?["externalID"] {
                        v.at("externalID") { $0.forbidden("may not be updated") }
                    }
                    for (name, words) in [("podCIDRs", "podCIDR"), ("providerID", "providerID")] {
                        guard let before = old["spec"]?[name], before != document["spec"]?[name]
                        else { continue }
                        v.at(name) {
                            $0.forbidden(
                                "node updates may not change \(words) except from \"\" to valid")
                        }
                    }
                }
            },
            validateStatus: StatusRules.validateNode, cells: NodeTable.cells))

    /// `podCIDR` is the first of `podCIDRs`; where they differ the older field is believed.
    @Sendable private static func completeNetworks(_ spec: inout JSON) {
        let first = spec.list("podCIDRs").first
        if let network = spec["podCIDR"], network != first {
            spec["podCIDRs"] = [network]
        } else {
            spec["podCIDR"] = first
        }
    }

    static let serviceAccounts = ResourceDefinition(
        .serviceAccounts, shortNames: ["sa"],
        subresources: [
            Subresource(
                "token", kind: "TokenRequest", group: "authentication.k8s.io", version: "v1",
                verbs: ["create"])
        ],
        schema: CoreV1.serviceAccount, columns: [.name, .age],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            prepareForCreate: keepNamesOfSecrets,
            prepareForUpdate: { document, _, _ in keepNamesOfSecrets(&document) },
            warnings: MountableSecrets.warnings,
            cells: { document, now in [document.name, document.age(at: now)] }))

    /// A ServiceAccount has Secrets of its own namespace only.
    @Sendable private static func keepNamesOfSecrets(_ document: inout JSON) {
        document.updateEach("secrets") { secret in
            secret = secret["name"].map { ["name": $0] } ?? [:]
        }
    }

    static let leases = ResourceDefinition(
        .leases, schema: CoordinationV1.lease,
        columns: [.name, TableColumn("Holder", "Who holds the lease."), .age],
        strategy: ResourceStrategy(
            isFleeting: true, isRenewedOnRead: true,
            allowsCreateOnUpdate: true, needsVersion: true,
            validate: { document, v in
                v.at("spec") { v in
                    guard let seconds = document["spec"]?["leaseDurationSeconds"]?.integer,
                        seconds <= 0
                    else { return }
                    v.at("leaseDurationSeconds") {
                        $0.invalid(.integer(seconds), "must be greater than 0")
                    }
                }
            },
            cells: { document, now in
                let holder = document["spec"]?.text("holderIdentity") ?? ""
                return [document.name, .string(holder), document.age(at: now)]
            }))
}

/// Pods may use every Secret of their namespace, unless their account has an annotation: then they
/// get those alone that the account names.
package enum MountableSecrets {
    package static let annotation = "kubernetes.io/enforce-mountable-secrets"

    @Sendable static func warnings(_ account: JSON, _ old: JSON?) -> [String] {
        func isAnnotated(_ account: JSON?) -> Bool {
            account?["metadata"]?["annotations"]?[annotation] != nil
        }
        guard isAnnotated(account), !isAnnotated(old) else { return [] }
        return [
            "metadata.annotations[\(annotation)]: deprecated in v1.32+; prefer separate namespaces "
                + "to isolate access to mounted secrets"
        ]
    }
}
