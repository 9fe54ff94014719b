import ArgumentParser
import Backups
import Base
import ClusterAdmin
import Disk
import Foundation
import HostSystem
import NodeConfiguration
import NodeSetup

struct SnapshotCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Back up, verify and restore the cluster's objects.",
        discussion: """
            A snapshot holds every object at one revision, including Secrets. It is encrypted, and \
            can be decrypted with the data directory of a server that was a member when it was \
            saved, or with its passphrase, if it has one. See docs/guides/recovery.md for the \
            recovery steps.
            """,
        subcommands: [Save.self, List.self, Status.self, Restore.self])

    struct Save: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Save the running cluster's objects to a file.",
            discussion: """
                Works on a server, also without a quorum. The file is verified before it gets its \
                final name. It is encrypted for the cluster's nodes: if all their data \
                directories are lost, only a passphrase can decrypt it.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The file to write; an existing file is replaced.", completion: .file())
        var file: String

        @Option(
            help: """
                A file whose first line is a passphrase that can also decrypt the snapshot. Store \
                it apart from the snapshot.
                """,
            completion: .file())
        var passphraseFile: String?

        @Option(name: [.short, .long], help: "table or json.")
        var output = OutputForm.table

        func run() async throws {
            let isTerminal = isatty(FileHandle.standardError.fileDescriptor) == 1
            let passphrase = try passphraseFile.map { try KeyEnvelope.Opener.passphrase(in: $0) }
            let (isCurrent, summary) = try await SnapshotDownload(
                configuration: machine.read().ofServer()
            )
                .save(to: file, passphrase: passphrase) { bytes in
                    guard isTerminal else { return }
                    remark("\r\(bytes >> 20) MiB")
                }
            if isTerminal { remark("\r") }
            if !isCurrent {
                remark(
                    """
                    The daemon is stopped or has no quorum: the snapshot holds this node's local \
                    state, which may lack writes that reached only other nodes.

                    """)
            }
            print(SnapshotText.text(summary, as: output))
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration: CommandConfiguration = CommandConfiguration(
            abstract: "List the scheduled snapshots on this node, oldest first.")

        @OptionGroup var machine: ConfigurationOption

        @Option(name: [.short, .long], help: "table or json.")
        var output: OutputForm = .table

        func run() async throws {
            let list: BackupList = try BackupList(machine.read().ofServer())
            print(output == .json ? list.json : list.table)
        }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Verify a snapshot file and summarize its contents.",
            discussion: """
                Reads every object, and exits with 1 if the file is corrupt. Needs no options on a \
                node that the snapshot is encrypted for.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The snapshot file.", completion: .file())
        var file: String

        @Option(
            help: "The data directory of a node that the snapshot is encrypted for.",
            completion: .directory)
        var identity: String?

        @Option(
            help: "A file with the passphrase that the snapshot was saved with.",
            completion: .file())
        var passphraseFile: String?

        @Option(name: [.short, .long], help: "table or json.")
        var output = OutputForm.table

        func run() async throws {
            let opener = try KeyEnvelope.Opener(
                identity: identity, passphraseFile: passphraseFile,
                fallback: (try? machine.read())?.dataDirectory)
            let summary = try SnapshotArchive(opening: file, with: opener).summary()
            print(SnapshotText.text(summary, as: output))
        }
    }

    struct Restore: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Restore a snapshot as a new cluster, with this node as its first member.",
            discussion: """
                Writes the configured dataDirectory, which must hold no cluster state. Then start \
                this node with \"podmesh run\", and run \"podmesh forget\" and \"podmesh join\" \
                on other servers. Decrypt the snapshot with --identity or --passphrase-file. With \
                --identity, existing certificates and kubeconfigs stay valid.
                """)

        @OptionGroup var machine: ConfigurationOption

        @Argument(help: "The snapshot file.", completion: .file())
        var file: String

        @Option(
            help: """
                The data directory of a server of the old cluster, such as /var/lib/podmesh/old. \
                Its key decrypts the snapshot and the CA keys. Without it the cluster gets a new \
                CA, and clients need new kubeconfigs.
                """,
            completion: .directory)
        var identity: String?

        @Option(
            help: "A file with the passphrase that the snapshot was saved with.",
            completion: .file())
        var passphraseFile: String?

        @Flag(
            inversion: .prefixedNo,
            help: """
                Whether the old cluster's workers follow this one. Needs --identity. (default: \
                only if this machine has the address of a former server)
                """)
        var workers: Bool?

        func validate() throws {
            guard workers != true || identity != nil else {
                throw ValidationError("--workers needs --identity, which keeps the CA")
            }
        }

        func run() async throws {
            let configuration = try machine.read()
            try SnapshotArchive.checkTarget(configuration)
            let archive = try SnapshotArchive(
                opening: file,
                with: KeyEnvelope.Opener(identity: identity, passphraseFile: passphraseFile))
            let notices: [String] = try await SnapshotRestore(configuration, oldFolder: identity)
                .run(archive, keepingWorkers: workers)
            let summary = try archive.summary()
            remark(
                """
                Restored \(summary.objects) objects into \(configuration.dataDirectory). Start \
                this node with

                    podmesh run --config \(machine.path)

                Then join the other nodes again, with a token from "podmesh token create" for \
                servers, and from "podmesh token create --worker" for workers.

                """)
            for notice in notices { remark("\(notice)\n") }
        }
    }
}

/// What a snapshot file holds, for people and for programs.
enum SnapshotText {
    private static func fields(_ summary: SnapshotArchive.Summary) -> [(String, String)] {
        [
            ("cluster", summary.clusterID), ("revision", String(summary.revision)),
            ("term", String(summary.term)), ("index", String(summary.index)),
            ("objects", String(summary.objects)), ("bytes", String(summary.bytes)),
            ("sha256", summary.hash), ("saved", summary.savedAt.rfc3339),
            ("sealed", summary.sealedFor.map { "for " + $0 } ?? "no"),
        ]
    }

    static func text(_ summary: SnapshotArchive.Summary, as form: OutputForm) -> String {
        form == .json ? json(summary) : table(summary)
    }

    private static func table(_ summary: SnapshotArchive.Summary) -> String {
        fields(summary).map { name, value in
            name.padding(toLength: 10, withPad: " ", startingAt: 0) + value
        }.joined(separator: "\n")
    }

    private static func json(_ summary: SnapshotArchive.Summary) -> String {
        let numbers: Set = ["revision", "term", "index", "objects", "bytes"]
        let members = fields(summary).map { name, value in
            "  \"\(name)\": " + (numbers.contains(name) ? value : "\"\(value)\"")
        }
        return "{\n" + members.joined(separator: ",\n") + "\n}"
    }
}
