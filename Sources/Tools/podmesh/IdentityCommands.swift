import ArgumentParser
import Ceph
import ClusterAdmin
import Foundation
import Objects

extension OutputForm: ExpressibleByArgument {}

struct MembersCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "members", abstract: "List or remove the cluster's nodes.",
        subcommands: [List.self, Remove.self], defaultSubcommand: List.self)

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the cluster's nodes as this one sees them.")

        @OptionGroup var machine: ConfigurationOption

        @Option(name: [.short, .long], help: "table, wide or json.")
        var output = OutputForm.table

        func run() async throws {
            print(
                try await ClusterAdministration(configuration: machine.read())
                    .members(as: output))
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a node from the cluster and revoke its certificates.",
            discussion: """
                All nodes reject the removed node's gossip, connections and certificates, and its \
                Node and Pods are deleted. It can rejoin only after "podmesh forget", with a \
                token created after its removal. Removing a live node requires --yes. A voter \
                that the quorum needs cannot be removed.

                A compromised server has the CA's private keys. Remove it, then rotate the CA: \
                podmesh keyring rotate --now
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(
            help: "The node's name, as \"podmesh members\" shows it.", transform: PrintedName.node)
        var name: String

        @Flag(name: [.short, .long], help: "Remove the node even if it is alive.")
        var yes = false

        @Flag(help: "Leave the node a member of replicated storage.")
        var keepStorage: Bool = false

        func run() async throws {
            guard try keepStorage || !machine.storage().isMember(name) else {
                throw CleanExit.failure(
                    "\(name) holds copies of replicated volumes; first run \"podmesh storage "
                        + "disable \(name)\", or add --keep-storage if it will rejoin with them")
            }
            try await ClusterAdministration(configuration: machine.read())
                .removeMember(name, evenIfAlive: yes)
            print("removed \(name)")
        }
    }
}

struct KeyringCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "keyring",
        abstract: "Show or rotate the CA that signs node and user certificates.",
        subcommands: [Show.self, Rotate.self], defaultSubcommand: Show.self)

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the CAs, node certificates and storage keys.")

        @OptionGroup var machine: ConfigurationOption

        @Option(name: [.short, .long], help: "table, wide or json.")
        var output = OutputForm.table

        func run() async throws {
            print(
                try await ClusterAdministration(configuration: machine.read())
                    .keyring(as: output))
        }
    }

    struct Rotate: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Rotate the CA without downtime.",
            discussion: """
                Creates a new CA. Once every node trusts both CAs, each gets certificates from the \
                new one. The old CA is dropped when all nodes have moved and clients have had \
                --keep-hours to get new kubeconfigs ("podmesh kubeconfig"). An interrupted \
                rotation resumes automatically; "podmesh keyring" shows its phase.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Option(help: "How many hours the old CA stays trusted for clients.")
        var keepHours = 24

        @Flag(
            help: """
                Wait for neither clients nor offline nodes, which must then rejoin. Also applies \
                to a rotation in progress.
                """)
        var now = false

        @Option(name: [.short, .long], help: "table, wide or json.")
        var output = OutputForm.table

        func validate() throws {
            guard (0...8_760).contains(keepHours) else {
                throw ValidationError("--keep-hours must be from 0 to 8760")
            }
        }

        func run() async throws {
            print(
                try await ClusterAdministration(configuration: machine.read()).rotateKeyring(
                    keepOldSeconds: Int64(keepHours) * 3_600, isHurried: now, as: output))
        }
    }
}
