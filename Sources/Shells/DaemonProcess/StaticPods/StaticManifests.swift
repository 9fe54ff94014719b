import Base
import HostSystem
package import JSON
import Kubelet
import Objects
import YAML

/// The static Pods in a source's files, and why anything else in them does not run.
package struct StaticManifests {
    /// For the kubelet, which runs the last of each name and makes an Event of an invalid one.
    package private(set) var manifests: [JSON] = []
    /// For the log. Each names its file.
    package private(set) var problems: [String] = []

    /// What editors, patch tools and package managers append to the name of a copy.
    private static let backupExtensions: Set<Substring> = [
        "backup", "bak", "bk", "bkp", "dpkg", "old", "orig", "rej", "rpmnew", "rpmorig", "rpmsave",
        "sav", "save", "swo", "swp", "tmp", "ucf",
    ]

    /// - Parameter prefix: what stands before a file's name in a message.
    package init(_ files: [ManifestFolder.File], prefix: String) {
        var places: [String: String] = [:]
        let ordered: [ManifestFolder.File] =
            files.filter { Self.mayBeCopy($0.name) } + files.filter { !Self.mayBeCopy($0.name) }
        for file in ordered {
            for manifest in read(file.text, at: prefix + file.name) {
                manifests.append(manifest.object)
                let place: String = "\(prefix)\(file.name):\(manifest.line)"
                let pod: Pod = Pod(manifest.object)
                if let fault = staticPodFault(in: manifest.object) {
                    problems.append("\(place): skipped: \(fault)")
                    continue
                }
                let name: String =
                    "\(pod.namespace.isEmpty ? "default" : pod.namespace)/\(pod.name)"
                guard let earlier = places.updateValue(place, forKey: name) else { continue }
                problems.append(
                    "\(earlier): skipped: \(place) also defines static Pod \(name); remove one")
            }
        }
    }

    /// The files of a directory that may hold manifests, and why the others are skipped.
    package static func files(
        in directory: String
    ) throws -> (files: [ManifestFolder.File], problems: [String]) {
        var files: [ManifestFolder.File] = []
        var problems: [String] = []
        for name in try FileTree.entries(of: directory) {
            let path: String = "\(directory)/\(name)"
            guard !isHiddenOrBackup(name) else {
                problems.append("\(path): skipped: hidden files and backups are not static Pods")
                continue
            }
            do {
                files.append(ManifestFolder.File(name: name, text: try SystemFile.bytes(of: path)))
            } catch {
                problems.append("static Pod manifest skipped: \(error)")
            }
        }
        return (files, problems)
    }

    private mutating func read(_ text: [UInt8], at path: String) -> [ManifestReader.Manifest] {
        do {
            let found: [ManifestReader.Manifest] = try ManifestReader.manifests(in: text) {
                item, _ in
                // Only the kind is added: the UID derives from the manifest, and must not change.
                var pod: JSON = item
                if item["kind"] == nil { pod["kind"] = "Pod" }
                return pod
            }
            if found.isEmpty { problems.append("\(path): skipped: it holds no static Pod") }
            return found
        } catch {
            problems.append("\(error.description(in: path)); no static Pod of this file runs")
            return []
        }
    }

    /// A number or date may follow the extension: `.save.1`, `.bak-20260131`.
    static func isHiddenOrBackup(_ name: String) -> Bool {
        if name.hasBytePrefix(".") || name.hasByteSuffix("~") || name.hasByteSuffix("#") {
            return true
        }
        let extensions: ArraySlice<Substring> = name.lowercased().splitBytes(separator: ".")
            .dropFirst()
        let last: Substring? = extensions.last { $0.first?.isLetter == true }
        return backupExtensions.contains(last?.prefix(while: \.isLetter) ?? "")
    }

    /// `web.yaml.txt` or `web.yaml.2` runs, but yields to `web.yaml`.
    private static func mayBeCopy(_ name: String) -> Bool {
        [".yaml", ".yml", ".json"].contains { name.contains($0) && !name.hasByteSuffix($0) }
    }
}
