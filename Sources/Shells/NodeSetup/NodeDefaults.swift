import Base
import ClusterSetup
import Foundation
package import JSON
package import NodeConfiguration
package import Objects

/// The options of `podmesh up`, and the configuration that it makes of them and of the machine.
package struct NodeDefaults: Sendable {
    /// What `up` finds besides its options.
    package struct Surroundings: Sendable {
        package var hostName: String
        package var links: [HostLink]
        /// What `ip -json route` prints of the way to the cluster, or else of the default routes.
        package var routes: String
        /// The text and the fields of the user's file.
        package var file: (text: String, fields: JSON)?
        /// What an earlier `up` has put beside that file.
        package var stored: JSON = [:]
        /// The ranges of the cluster to join.
        package var ranges: (pods: String, services: String)?
        /// A daemon has run with that file alone, so a field that it lacks keeps its meaning.
        package var isEstablished: Bool = false

        package init(hostName: String, links: [HostLink], routes: String) {
            (self.hostName, self.links, self.routes) = (hostName, links, routes)
        }
    }

    package var name: String?
    package var address: String?
    package var isPatient: Bool = false
    package var neverVotes: Bool = false
    package var tlsSANs: [String] = []
    package var labels: [String] = []
    package var taints: [String] = []
    package var externalAddress: String?
    package var podCIDR: String?
    package var serviceCIDR: String?

    package init(name: String? = nil, address: String? = nil, isPatient: Bool = false) {
        self.name = name
        self.address = address
        self.isPatient = isPatient
    }

    /// Those that were given.
    var options: [(flag: String, field: [String], value: JSON)] {
        // As in k3s, a flag may list several values.
        func list(_ values: [String]) -> JSON? {
            let items: [JSON] = values.flatMap { $0.splitBytes(separator: ",") }
                .map { .string("\($0)") }
            return items.isEmpty ? .none : .array(items)
        }
        let all: [(String, [String], JSON?)] = [
            ("--name", ["name"], name.map(JSON.string)),
            ("--address", ["address"], address.map(JSON.string)),
            ("--patient", ["failureDetection"], isPatient ? "patient" : .none),
            ("--never-vote", ["raft", "neverVote"], neverVotes ? true : .none),
            ("--tls-san", ["api", "tlsSANs"], list(tlsSANs)),
            ("--node-label", ["node", "labels"], list(labels)),
            ("--node-taint", ["node", "taints"], list(taints)),
            ("--node-external-ip", ["node", "externalAddress"], externalAddress.map(JSON.string)),
            ("--cluster-cidr", ["network", "podCIDR"], podCIDR.map(JSON.string)),
            ("--service-cidr", ["network", "serviceCIDR"], serviceCIDR.map(JSON.string)),
        ]
        return all.compactMap { flag, field, value in value.map { (flag, field, $0) } }
    }

    /// The fields that `up` supplies, and the configuration that they and the user's file make.
    package func plan(in found: Surroundings) throws -> (fields: JSON, node: MachineConfiguration) {
        var fields: JSON = found.stored
        for option in options { fields[path: option.field] = option.value }
        try adopt(found.ranges, in: &fields)
        let own: JSON = found.file?.fields ?? [:]
        func supply(_ field: [String], _ value: @autoclosure () throws -> JSON) rethrows -> JSON? {
            if let given = own[path: field] ?? fields[path: field] { return given }
            fields[path: field] = try value()
            return fields[path: field]
        }
        let host: String = found.hostName.trimmingCharacters(in: .whitespacesAndNewlines)
        _ = supply(["name"], .string(host.lowercased()))
        let chosen: String? = try supply(["address"], .string(Self.address(in: found)))?.string
        if !found.isEstablished {
            _ = supply(["failureDetection"], "fast")
            let socket: JSON = .string(MachineConfiguration.ownContainerdSocket)
            if supply(["containerRuntime", "endpoint"], socket) == socket {
                _ = supply(["network", "cniConfigurationDirectory"], "/etc/podmesh/cni")
            }
            let link: HostLink? = found.links.first { $0.addresses.contains(chosen ?? "") }
            // Peers need not have this machine's jumbo frames.
            _ = supply(["network", "mtu"], .integer(Int64(min(1_500, link?.mtu ?? 1_500))))
        }
        do {
            let node: MachineConfiguration = try MachineConfiguration(
                yaml: found.file?.text ?? "", file: NodeUp.configurationPath, over: fields)
            try checkRanges(node.network)
            return (fields, node)
        } catch let error as ConfigurationError where error.line == nil {
            throw blameOption(for: error, hostName: host)
        }
    }

    /// The labels and taints, for a token.
    package func workerProfile() throws -> WorkerProfile {
        var fields: JSON = ["name": "worker", "address": "192.0.2.1"]
        for option in options { fields[path: option.field] = option.value }
        do {
            let node: MachineConfiguration.Registration =
                try MachineConfiguration(yaml: "", file: "", over: fields).node
            return WorkerProfile(labels: node.labels, taints: node.taints.map(\.json))
        } catch {
            throw blameOption(for: error, hostName: "")
        }
    }

    /// The defaults stay unwritten, so that the file also fits a cluster that has them.
    private func adopt(_ ranges: (pods: String, services: String)?, in fields: inout JSON) throws {
        guard let ranges else { return }
        let usual: MachineConfiguration.Network = MachineConfiguration.Network()
        for (field, flag, given, range, standard) in [
            ("podCIDR", "--cluster-cidr", podCIDR, ranges.pods, usual.podCIDR),
            ("serviceCIDR", "--service-cidr", serviceCIDR, ranges.services, usual.serviceCIDR),
        ] {
            guard given ?? range == range else {
                throw SetupError("the cluster uses \(range); leave out \(flag)")
            }
            guard range != standard || fields[path: ["network", field]] != nil else { continue }
            fields[path: ["network", field]] = .string(range)
        }
    }

    private func checkRanges(_ network: MachineConfiguration.Network) throws {
        guard podCIDR != nil || serviceCIDR != nil, let pods = IPv4Network(network.podCIDR),
            let services = IPv4Network(network.serviceCIDR)
        else { return }
        guard (8...24).contains(pods.prefix) else {
            throw SetupError("--cluster-cidr must be from /8 to /24, since each node gets a /24")
        }
        guard (12...28).contains(services.prefix) else {
            throw SetupError("--service-cidr must be from /12 to /28")
        }
        guard !pods.overlaps(services) else {
            throw SetupError(
                "\(pods) and \(services) overlap; change --cluster-cidr or --service-cidr")
        }
    }

    private static func address(in found: Surroundings) throws -> String {
        let route: JSON? = (try? JSON(parsing: Array(found.routes.utf8)))?[0]
        let device: String? = (route?["dev"] ?? route?["nexthops"]?[0]?["dev"])?.string
        let link: HostLink? = found.links.first { $0.name == device }
        guard let address = route?["prefsrc"]?.string ?? link?.addresses.first else {
            throw SetupError("there is no IPv4 default route; give the address with --address")
        }
        return address
    }

    /// The user has written no file that the error could name.
    private func blameOption(for error: ConfigurationError, hostName: String) -> any Error {
        let field: Substring = error.message.prefix(beforeByte: " ")
        let rule: Substring = error.message.dropFirstBytes(field.utf8.count)
        if let option = options.first(where: { $0.field.joined(separator: ".") == field }) {
            return SetupError("\(option.flag)\(rule)")
        }
        guard field == "name" else { return error }
        return SetupError("the host name \"\(hostName)\"\(rule); give the node another with --name")
    }

    /// As YAML.
    static func text(of fields: JSON, indent: String = "") -> String {
        (fields.object ?? [:]).map { name, value in
            value.object == nil
                ? "\(indent)\(name): \(value.text)\n"
                : "\(indent)\(name):\n\(text(of: value, indent: indent + "    "))"
        }.joined()
    }
}

/// Something that the user of `podmesh up` has to change.
struct SetupError: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}
