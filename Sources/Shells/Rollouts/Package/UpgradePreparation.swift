import Base
import Foundation
import HostSystem
package import NodeConfiguration
package import RolloutPlan

/// All that a node checks and does before its daemon is restarted. It can be repeated.
package struct UpgradePreparation: Sendable {
    private let upgrade: Upgrade
    private let node: MachineConfiguration

    package init(_ upgrade: Upgrade, _ node: MachineConfiguration) {
        (self.upgrade, self.node) = (upgrade, node)
    }

    /// - Parameters:
    ///   - daemon: the program that the daemon runs, as `/proc` names it.
    ///   - download: writes the package to a new file.
    package func run(
        beside daemon: String?,
        download: @Sendable (Upgrade.Package, _ path: String) async throws -> Void
    ) async -> UpgradeProgress {
        do {
            if DpkgLock.isHeld { return UpgradeProgress(.retrying, DpkgLock.busyText) }
            let files: UpgradeFiles = try UpgradeFiles(id: upgrade.id)
            guard let package = try await onThreadOfItsOwn({ try choose(files, daemon) }) else {
                return UpgradeProgress(.installed)
            }
            let path: String = try files.package(for: package.architecture)
            if access(path, F_OK) != 0 {
                let draft: String = "\(path).part"
                try Folder.remove(draft)
                do {
                    try await download(package, draft)
                } catch let error as ShellError {
                    throw error
                } catch {
                    let cause: String = error is CancellationError ? "it stalls" : "\(error)"
                    return UpgradeProgress(
                        .retrying, "cannot download the package from \(upgrade.source): \(cause)")
                }
                try await onThreadOfItsOwn { try files.keep(draft, as: package.architecture) }
            }
            try await onThreadOfItsOwn { try unpack(path, package, files) }
            return UpgradeProgress(.prepared)
        } catch {
            return UpgradeProgress(.failed, "\(error)")
        }
    }

    /// Nil if the node runs this version already.
    private func choose(_ files: UpgradeFiles, _ daemon: String?) throws -> Upgrade.Package? {
        let (version, isWhole): (String, Bool) = try DebianPackage.installed()
        if version == upgrade.version, isWhole, daemon?.hasByteSuffix(" (deleted)") != true {
            return nil
        }
        try DebianPackage.checkOrder(of: upgrade, after: version)
        let architecture: String = try DebianPackage.ownArchitecture()
        guard let package = upgrade.packages.first(where: { $0.architecture == architecture })
        else { throw RolloutError("no package is for its architecture, \(architecture); add one") }
        try files.removeOthers(but: daemon)
        try FileTree.remove(files.tree)
        // dpkg removes the old files only when it has all of the new ones.
        try files.makeRoom(for: package.bytes + 2 * package.unpackedBytes, node)
        try UpgradeFiles.requireRoom(for: package.unpackedBytes, in: "/usr/bin", node)
        return package
    }

    private func unpack(_ path: String, _ expected: Upgrade.Package, _ files: UpgradeFiles) throws {
        guard try DebianPackage.digest(of: path) == expected.digest else {
            throw RolloutError("its copy of the package is damaged; check its disk, and repeat")
        }
        let package: DebianPackage = try DebianPackage(path)
        try package.checkDependencies(after: DebianPackage.installed().version)
        try package.unpack(into: files.tree)
        do throws(ShellError) {
            try SystemCommand.run(files.program, ["validate"])
        } catch {
            let words: String = error.underlying ?? ""
            throw RolloutError(
                "the package's \"podmesh validate\" fails" + (words.isEmpty ? "" : ": \(words)"))
        }
    }
}
