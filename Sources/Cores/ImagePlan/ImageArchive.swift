import Base
import JSON
import Objects

/// The image that `podmesh images push` takes from an unpacked OCI or Docker archive.
///
/// It has only what nodes run: no attestations, and no platforms whose layers the archive lacks.
package struct ImageArchive: Sendable {
    /// The files of the archive, by their relative paths.
    package protocol Files {
        /// Nil if there is no such regular file, or if it is too large for a manifest.
        func document(_ path: String) throws -> [UInt8]?
        func size(_ path: String) -> Int64?
        /// The path of a file with the layer's uncompressed bytes.
        func uncompressed(_ path: String) throws -> String
    }

    package enum Source: Sendable, Equatable {
        case file(String)
        case bytes([UInt8])
        /// The server has it already.
        case stored
    }

    /// The first is the image's manifest or index.
    package private(set) var blobs: [ImageBlob] = []
    package private(set) var sources: [String: Source] = [:]
    package private(set) var variants: [ImageTree.Variant] = []

    package var digest: String { blobs[0].digest }

    /// - Parameters:
    ///   - name: chooses among several images.
    ///   - stored: the sizes of the blobs that the server has, by digest. The files may lack these.
    package init(_ files: some Files, name: String, stored: [String: Int64]) throws {
        func entries(_ path: String, _ list: (JSON) -> JSON?) throws -> [JSON] {
            try files.document(path).flatMap { try? JSON(parsing: $0) }.flatMap(list)?.array ?? []
        }
        var roots: [JSON] = try Self.choose(entries("index.json") { $0["manifests"] }, name) {
            let annotations: [String: String] = $0["annotations"].stringMap
            let keys: [String] = ["io.containerd.image.name", "org.opencontainers.image.ref.name"]
            return Array(keys.compactMap { annotations[$0] }.prefix(1))
        }
        if roots.isEmpty {
            roots = try Self.choose(entries("manifest.json") { $0 }, name) {
                $0["RepoTags"].strings
            }
            .map { try convert($0, files, stored).json }
        }
        guard !roots.isEmpty else {
            throw ImageError(
                "the archive has neither an index.json nor a manifest.json with an image; "
                    + "write it with \"docker save\", not \"docker export\"")
        }
        try select(from: read(ImageTree(roots.compactMap(ImageBlob.init)), files), files, stored)
    }

    /// The entries with the name, or else all, if they have only one name.
    private static func choose(_ entries: [JSON], _ name: String, names: (JSON) -> [String])
        throws(ImageError) -> [JSON]
    {
        let wanted: String = ImageReference.listed(name)
        let spellings: Set<String> = [wanted, ImageReference.listed("localhost/\(name)")]
        let named: [JSON] = entries.filter { entry in
            names(entry).contains {
                spellings.contains(ImageReference.listed($0)) || wanted.hasByteSuffix(":\($0)")
            }
        }
        guard named.isEmpty else { return named }
        let others: Set<[String]> = Set(entries.map(names)).subtracting([[]])
        guard others.count > 1,
            Set(entries.map { $0["digest"]?.string }) != [entries[0]["digest"]?.string ?? ""]
        else { return entries }
        let list: String = others.joined().sorted().prefix(10).joined(separator: ", ")
        throw ImageError(
            "the archive holds several images, and none is named \(name): "
                + "\(list.escapedForTerminal); save only one")
    }

    /// Gives an image in Docker's older format a manifest. That format names each layer only by the
    /// digest of its uncompressed bytes.
    private mutating func convert(_ entry: JSON, _ files: some Files, _ stored: [String: Int64])
        throws -> ImageBlob
    {
        let path: String = entry["Config"]?.string ?? ""
        guard let bytes = try files.document(path), let json = try? JSON(parsing: bytes) else {
            throw Self.damage("the configuration \(path) is missing or malformed")
        }
        let configuration: ImageBlob = add(bytes, as: "config")
        guard path.firstMatch(of: /[0-9a-f]{64}/).map({ $0.0 == configuration.hash }) ?? true else {
            throw Self.damage("\(path) does not match its digest")
        }
        let (paths, diffIDs): ([String], [String]) = (
            entry["Layers"].strings, (json["rootfs"]?["diff_ids"]).strings
        )
        guard paths.count == diffIDs.count else { throw Self.damage("\(path) names other layers") }
        let layers: [JSON] = try zip(paths, diffIDs).map { path, digest in
            var size: Int64? = stored[digest]
            if size == nil, files.size(path) != nil {
                let plain: String = try files.uncompressed(path)
                (sources[digest], size) = (.file(plain), files.size(plain))
            }
            guard let size else { throw Self.damage("the layer \(path) is missing") }
            let type: String = "application/vnd.oci.image.layer.v1.tar"
            return ImageBlob(mediaType: type, digest: digest, size: size).json
        }
        return add("manifest", ["config": configuration.json, "layers": .array(layers)])
    }

    private mutating func add(_ kind: String, _ fields: JSON) -> ImageBlob {
        var document: JSON = fields
        document["schemaVersion"] = 2
        document["mediaType"] = .string(ImageBlob.mediaType(kind))
        return add(document.bytes, as: kind)
    }

    private mutating func add(_ bytes: [UInt8], as kind: String) -> ImageBlob {
        let blob: ImageBlob = ImageBlob(mediaType: ImageBlob.mediaType(kind), of: bytes)
        sources[blob.digest] = .bytes(bytes)
        return blob
    }

    private mutating func read(_ start: ImageTree, _ files: some Files) throws -> ImageTree {
        var tree: ImageTree = start
        while let blob = tree.next {
            var found: [UInt8]?
            if case .bytes(let bytes) = sources[blob.digest] { found = bytes }
            found = try found ?? files.document(Self.path(of: blob))
            if let found, ImageBlob(mediaType: blob.mediaType, of: found) != blob {
                throw Self.damage("\(Self.path(of: blob)) does not match its digest")
            }
            sources[blob.digest] = found.map(Source.bytes)
            tree.take(found.flatMap { try? JSON(parsing: $0) })
        }
        return tree
    }

    private mutating func select(
        from tree: ImageTree, _ files: some Files, _ stored: [String: Int64]
    ) throws(ImageError) {
        var missing: [String] = []
        for variant in tree.variants where variant.isForLinux {
            guard variant.layers.count == variant.diffIDs.count, !variant.layers.isEmpty else {
                throw ImageError("the archive holds no container image with layers")
            }
            for layer in variant.layers where sources[layer.digest] == nil {
                if stored[layer.digest] == layer.size {
                    sources[layer.digest] = .stored
                } else if files.size(Self.path(of: layer)) != nil {
                    sources[layer.digest] = .file(Self.path(of: layer))
                }
            }
            let absent: [String] = variant.layers.map(\.digest).filter { sources[$0] == nil }
            if absent.isEmpty { variants.append(variant) }
            missing += absent
        }
        guard !variants.isEmpty else {
            guard missing.isEmpty,
                let other = tree.variants.first(where: { $0.system != "unknown" })
            else {
                throw Self.damage("\((missing + tree.unreadable).first ?? "its image") is missing")
            }
            throw ImageError("the image is for \(other.platform), and nodes run Linux")
        }
        guard Set(variants.map(\.platform)).count == variants.count else {
            throw ImageError("the archive holds several images for one platform; save only one")
        }
        let entries: [JSON] = variants.map(Self.entry)
        let index: [ImageBlob] =
            variants.count > 1 ? [add("index", ["manifests": .array(entries)])] : []
        blobs = (index + variants.flatMap(\.blobs)).withoutRepetitions
    }

    private static func entry(for variant: ImageTree.Variant) -> JSON {
        var entry: JSON = variant.manifest.json
        entry["platform"] = ["os": "linux", "architecture": .string(variant.architecture)]
        if !variant.model.isEmpty { entry["platform"]?["variant"] = .string(variant.model) }
        return entry
    }

    private static func path(of blob: ImageBlob) -> String { "blobs/sha256/\(blob.hash)" }

    package static func damage(_ cause: String) -> ImageError {
        ImageError("the archive is damaged: \(cause.escapedForTerminal); save the image again")
    }

    /// Those of the nodes' architectures that cannot run the image. Throws if none can.
    package func unsupported(among architectures: Set<String>) throws(ImageError) -> [String] {
        let unsupported: [String] = architectures.sorted().filter { node in
            !variants.contains { $0.runs(on: node) }
        }
        guard unsupported.count == architectures.count, let first = unsupported.first else {
            return unsupported
        }
        throw ImageError(
            "the image is for \(variants.map(\.platform).joined(separator: " and ")), which no "
                + "node runs; build it with \"--platform linux/\(first.escapedForTerminal)\"")
    }
}
