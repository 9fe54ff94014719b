import JSON

/// What the container runtime says that it can do (CRI `RuntimeHandlerFeatures` and
/// `RuntimeFeatures`). One that is older than the question says nothing.
package struct RuntimeFeatures: Sendable, Equatable {
    /// One way to run containers, as RuntimeClasses name it; the default one has no name.
    package struct Handler: Sendable, Equatable {
        package var name: String
        /// Whether what is mounted below a read-only mount can be made read-only too.
        package var hasRecursiveReadOnly: Bool
        /// Whether Pods can have users of their own, and mounts that show files as theirs.
        package var hasUserNamespaces: Bool

        package init(name: String, hasRecursiveReadOnly: Bool, hasUserNamespaces: Bool) {
            self.name = name
            self.hasRecursiveReadOnly = hasRecursiveReadOnly
            self.hasUserNamespaces = hasUserNamespaces
        }
    }

    package var handlers: [Handler] = []
    /// Whether it heeds `supplementalGroupsPolicy`.
    package var hasGroupsPolicy: Bool?
    /// For Pods without a RuntimeClass; empty leaves the choice to the runtime.
    package var defaultHandler: String = ""
    /// Whether Pods bind low ports and ping without capabilities, as by default in containerd 2.
    /// The kubelet asks for it, because an upgrade does not restart containerd.
    package var hasUnprivilegedNetworking: Bool = false
    /// Whether it has the Container Device Interface switched on.
    package var hasCDI: Bool = false

    package init() {}

    func handler(named name: String) -> Handler? { handlers.first { $0.name == name } }

    /// Adds `runtimeHandlers` and `features` to a Node's status.
    func add(to status: inout JSON) {
        if !handlers.isEmpty {
            status["runtimeHandlers"] = .array(
                handlers.map { handler in
                    var json: JSON = [
                        "features": [
                            "recursiveReadOnlyMounts": .bool(handler.hasRecursiveReadOnly),
                            "userNamespaces": .bool(handler.hasUserNamespaces),
                        ]
                    ]
                    if !handler.name.isEmpty { json["name"] = .string(handler.name) }
                    return json
                })
        }
        if let hasGroupsPolicy {
            status["features"] = ["supplementalGroupsPolicy": .bool(hasGroupsPolicy)]
        }
    }
}
