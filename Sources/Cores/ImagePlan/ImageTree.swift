import Base
package import JSON
import Objects

/// The blobs of an image, found by reading its manifests and configurations one after the other.
package struct ImageTree: Sendable {
    /// The image for one platform.
    package struct Variant: Sendable {
        package let manifest: ImageBlob
        package let configuration: ImageBlob
        package let layers: [ImageBlob]
        /// The digests of the layers once they are uncompressed.
        package fileprivate(set) var diffIDs: [String] = []
        package fileprivate(set) var architecture: String = ""
        fileprivate(set) var system: String = ""
        fileprivate(set) var model: String = ""

        package var blobs: [ImageBlob] { [manifest, configuration] + layers }

        /// Such as `linux/arm/v7`.
        package var platform: String {
            [system, architecture, model].filter { !$0.isEmpty }.joined(separator: "/")
                .escapedForTerminal
        }

        /// An attestation has the system `unknown`.
        var isForLinux: Bool { system == "linux" || system.isEmpty }

        package func runs(on node: String) -> Bool {
            isForLinux && Node.runnableArchitectures[node]?.contains(architecture) == true
        }
    }

    private enum Step: Sendable {
        case manifest(ImageBlob)
        case configuration(Variant)
    }

    /// Bounds the work for a malformed image.
    private static let documentsMax: Int = 512

    package let roots: [ImageBlob]
    package private(set) var variants: [Variant] = []
    /// The documents that are missing or malformed. A pull leaves out other platforms' manifests.
    package private(set) var unreadable: [String] = []
    private var indexes: [ImageBlob] = []
    private var steps: [Step]
    private var seen: Set<String> = []

    package init(_ roots: [ImageBlob]) {
        self.roots = roots.withoutRepetitions
        steps = self.roots.map(Step.manifest)
    }

    /// The document that ``take(_:)`` expects; nil once all have been read.
    package var next: ImageBlob? {
        switch steps.first {
        case .manifest(let blob): blob
        case .configuration(let variant): variant.configuration
        case nil: nil
        }
    }

    /// - Parameter document: nil if it is missing.
    package mutating func take(_ document: JSON?) {
        guard let blob = next else { return }
        switch (steps.removeFirst(), document) {
        case (.manifest, let document?) where seen.count < Self.documentsMax:
            if !follow(document, blob) { unreadable.append(blob.digest) }
        case (.configuration(var variant), let document?):
            variant.diffIDs = (document["rootfs"]?["diff_ids"]).strings
            variant.architecture = document["architecture"]?.string ?? ""
            variant.system = document["os"]?.string ?? ""
            variant.model = document["variant"]?.string ?? ""
            variants.append(variant)
        default: unreadable.append(blob.digest)
        }
    }

    private mutating func follow(_ document: JSON, _ blob: ImageBlob) -> Bool {
        if let entries = document["manifests"]?.array {
            indexes.append(blob)
            steps += entries.compactMap(ImageBlob.init).filter { seen.insert($0.digest).inserted }
                .map(Step.manifest)
            return true
        }
        let entries: [JSON] = document["layers"]?.array ?? []
        let layers: [ImageBlob] = entries.compactMap(ImageBlob.init)
        guard let configuration = ImageBlob(document["config"]), layers.count == entries.count
        else { return false }
        steps.append(
            .configuration(Variant(manifest: blob, configuration: configuration, layers: layers)))
        return true
    }

    /// What a node of this architecture would run: its own, before one that it also runs.
    package func variant(for architecture: String) -> Variant? {
        let runnable: [Variant] = variants.filter { $0.runs(on: architecture) }
        return runnable.first { $0.architecture == architecture } ?? runnable.first
    }

    /// With an architecture, only those that such a node needs.
    package func blobs(for architecture: String? = nil) -> [ImageBlob] {
        let needed: [Variant] = variants.filter { architecture.map($0.runs) ?? true }
        return (indexes + needed.flatMap(\.blobs)).withoutRepetitions
    }
}
