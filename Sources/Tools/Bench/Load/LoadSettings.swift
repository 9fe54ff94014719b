import Foundation

/// What one run of the load client does. It travels to the client's process as JSON.
package struct LoadSettings: Codable, Sendable {
    package enum Server: String, Codable, Sendable {
        /// The Store of a machine, through calls on the links between machines.
        case store
        /// ConfigMaps through the Kubernetes API.
        case kubernetes
        case etcd
    }

    /// What is asked of the Kubernetes API.
    package enum Subject: String, Codable, Sendable {
        /// ConfigMaps with 512 B of data.
        case configMap
        /// ConfigMaps that are stored as 1.7 KB.
        case document
        case pod
        /// The Pods of the namespace `LoadContent.listed`, all in one answer.
        case podList
        /// A few Pods, which a label selects among all of the cluster.
        case selection
        /// The namespace `LoadContent.listed`.
        case namespace
        /// A ConfigMap that is changed while every client watches it.
        case watched
    }

    package enum Operation: String, Codable, Sendable {
        case write
        case read
    }

    package var server: Server
    package var operation: Operation
    package var subject = Subject.configMap
    package var host: String
    package var port: Int
    /// How many operations are under way at any moment.
    package var clients = 1
    package var connections = 1
    package var warmUpSeconds = 0.5
    package var seconds = 1.0
    /// When set, the load ends after so many good operations of each client, instead of after a
    /// time; what failed is tried again.
    package var countOfEach: Int?
    /// Tells this run's objects from those of other runs.
    package var run = ""
    /// Nil for a server without TLS.
    package var identity: ClientIdentity?
    /// Sent in place of the identity's certificate.
    package var token: String?
    /// Makes no load, but gets a ``LoadResult/token``.
    package var wantsToken: Bool?

    var authorization: String { token.map { "authorization: Bearer \($0)\r\n" } ?? "" }

    package init(server: Server, operation: Operation, host: String, port: Int) {
        self.server = server
        self.operation = operation
        self.host = host
        self.port = port
    }
}

/// What a run of the load client found.
package struct LoadResult: Codable, Sendable {
    package var operations: Int
    package var failures: Int
    package var seconds: Double
    /// Milliseconds from the question to its answer.
    package var median: Double
    package var percentile99: Double
    /// Processor seconds that the client used, out of `seconds` of time.
    package var processorSeconds: Double
    package var token: String?

    package var rate: Double { seconds > 0 ? Double(operations) / seconds : 0 }
}
