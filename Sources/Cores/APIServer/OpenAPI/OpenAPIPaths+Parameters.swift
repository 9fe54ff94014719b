import JSON

extension OpenAPIPaths {
    /// What a request says in its path or in its query.
    struct Parameter: Equatable {
        private let name: String
        private let type: String
        private let description: String

        private init(_ name: String, _ type: String, _ description: String) {
            self.name = name
            self.type = type
            self.description = description
        }

        func json(_ dialect: OpenAPISchemas.Dialect, isInPath: Bool = false) -> JSON {
            var json: JSON = [
                "name": .string(name), "in": .string(isInPath ? "path" : "query"),
                "description": .string(description),
            ]
            if isInPath { json["required"] = true }
            switch dialect {
            case .v2:
                json["type"] = .string(type)
                json["uniqueItems"] = true
            case .v3: json["schema"] = ["type": .string(type), "uniqueItems": true]
            }
            return json
        }
    }
}

extension OpenAPIPaths.Parameter {
    static let name = Self("name", "string", "Name of the object.")
    static let namespace = Self("namespace", "string", "Namespace of the object.")
    static let path = Self("path", "string", "The path that is asked for behind the proxy.")
    static let pretty = Self("pretty", "string", "If true, the response is pretty-printed.")

    /// The parameters in the query of an operation.
    static func query(of action: String, subresource: String) -> [Self] {
        switch (action, subresource) {
        case (_, "log"): [container] + log
        case (_, "attach"): [container] + streams
        case (_, "exec"): [command, container] + streams
        case (_, "portforward"): [Self("ports", "integer", "The ports of the Pod to connect to.")]
        case (_, "proxy"): [path]
        case ("list", _): selection + watching
        case ("post", _), ("put", _): writing
        case ("patch", _): writing + [force]
        case ("delete", _): deletion
        case ("deletecollection", _): selection + deletion
        default: []
        }
    }

    // Kubernetes' own words, by which test suites know the document.
    private static let watch =
        "Watch for changes to the described resources and return them as a stream of add, update, "
        + "and remove notifications. Specify resourceVersion."

    private static func selector(by what: String) -> String {
        "A selector to restrict the list of returned objects by their \(what). Defaults to "
            + "everything."
    }

    private static let selection = [
        Self("continue", "string", "Asks for the rest of a list."),
        Self("fieldSelector", "string", selector(by: "fields")),
        Self("labelSelector", "string", selector(by: "labels")),
        Self("limit", "integer", "The maximum number of objects in one response."),
        Self("resourceVersion", "string", "The version to read at."),
        Self("resourceVersionMatch", "string", "How the version is meant."),
        Self("sendInitialEvents", "boolean", "Whether a watch begins with a list."),
        Self("timeoutSeconds", "integer", "Seconds after which the request ends."),
    ]

    private static let watching = [
        Self("allowWatchBookmarks", "boolean", "Whether a watch may tell how far it has come."),
        Self("watch", "boolean", watch),
    ]

    private static let writing = [
        Self("dryRun", "string", "All, to have the write tried and not done."),
        Self("fieldManager", "string", "Who sets the fields."),
        Self(
            "fieldValidation", "string",
            "What to do with unknown and duplicate fields: Ignore, Warn or Strict."),
    ]

    private static let force = Self(
        "force", "boolean", "Whether to take fields from other managers.")

    private static let deletion = [
        Self("dryRun", "string", "All, to have the deletion tried and not done."),
        Self("gracePeriodSeconds", "integer", "Seconds to end by itself."),
        Self("ignoreStoreReadErrorWithClusterBreakingPotential", "boolean", "Has no effect."),
        Self("orphanDependents", "boolean", "Older form of propagationPolicy."),
        Self("propagationPolicy", "string", "What becomes of dependents."),
    ]

    private static let command = Self("command", "string", "One word of the command; repeatable.")
    private static let container = Self(
        "container", "string", "Name of the container; needed when the Pod has several.")

    private static let streams = [
        Self("stderr", "boolean", "Whether the client reads the standard error."),
        Self("stdin", "boolean", "Whether the client writes the standard input."),
        Self("stdout", "boolean", "Whether the client reads the standard output."),
        Self("tty", "boolean", "Whether there is a terminal."),
    ]

    private static let log = [
        Self("follow", "boolean", "Whether to keep streaming new log lines."),
        Self("insecureSkipTLSVerifyBackend", "boolean", "Has no effect."),
        Self("limitBytes", "integer", "The maximum number of bytes to return."),
        Self("previous", "boolean", "Whether the run before the last start is meant."),
        Self("sinceSeconds", "integer", "The age of the oldest line, in seconds."),
        Self("tailLines", "integer", "How many of the last lines to begin with."),
        Self("timestamps", "boolean", "Whether each line begins with its time."),
    ]
}
