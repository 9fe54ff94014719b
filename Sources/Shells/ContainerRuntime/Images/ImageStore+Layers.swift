import Base
import GRPCCore
import HostSystem

/// containerd never unpacks a layer that it has, and removes none that an image or a container
/// builds on. So a damaged layer gets new files in its place, which mends all that share it.
extension ImageStore {
    /// Only this snapshotter keeps each layer in a directory of its own.
    var mayRestoreLayers: Bool { snapshotter == "overlayfs" }

    /// Unpacks the layer again, and takes the result if it differs. Returns whether it did.
    func restore(_ layer: Layer, parent: String) async throws -> Bool {
        let key: String = "\(ImageInventory.draftPrefix)podmesh-\(UInt64.random(in: 0...(.max)))"
        let expiry: WallTime = .now + .minutes(120)
        var lease: WireMessage = .texts(key)
        lease.append(3, WireMessage.texts("containerd.io/gc.expire", expiry.rfc3339).bytes)
        try await call("leases.v1.Leases", "Create", lease)
        let result: Result<Bool, any Error>
        do {
            result = .success(try await restore(layer, parent: parent, lease: key))
        } catch {
            result = .failure(error)
        }
        _ = try? await call("leases.v1.Leases", "Delete", Self.deletion(of: key))
        return try result.get()
    }

    /// The request has containerd collect its garbage before it responds.
    static func deletion(of name: String) -> WireMessage {
        var request: WireMessage = .texts(name)
        request.append(2, 1)
        return request
    }

    private func restore(_ layer: Layer, parent: String, lease: String) async throws -> Bool {
        func mount(_ method: String, on parent: String) async throws -> WireMessage {
            let request: WireMessage = .texts(snapshotter ?? "", "\(lease)-\(method)", parent)
            return try await call("snapshots.v1.Snapshots", method, request, lease: lease)
                .message(1)
        }
        let present: String = try Self.topDirectory(of: await mount("View", on: layer.name))
        let draft: WireMessage = try await mount("Prepare", on: parent)
        let fresh: String = try Self.topDirectory(of: draft)
        var request: WireMessage = WireMessage()
        request.append(1, layer.descriptor.bytes)
        request.append(2, draft.bytes)
        guard try await call("diff.v1.Diff", "Apply", request).message(1).text(2) == layer.diffID
        else { throw ShellError(.corrupt, "unpack \(layer.blob)") }
        return try await onThreadOfItsOwn {
            guard try Self.checksum(of: fresh) != (try? Self.checksum(of: present)) else {
                return false
            }
            // Running containers keep the old files, which containerd removes with the layer.
            let aside: String = "\(PodFiles.parent(of: present))/\(lease)"
            try Folder.syncFileSystem(of: fresh)
            try Folder.rename(fresh, to: aside, calls: DiskCalls())
            try Folder.exchange(aside, present)
            try Folder.syncName(of: present)
            return true
        }
    }

    /// The uppermost directory of an overlay mount, or the source of a bind mount.
    private static func topDirectory(of mount: WireMessage) throws(ShellError) -> String {
        let options: [String] = mount.messages(4).map { String(decoding: $0.bytes, as: UTF8.self) }
        let paths: [String] = ["upperdir=", "lowerdir="].compactMap { name in
            options.first { $0.hasBytePrefix(name) }
                .map { String($0.dropFirstBytes(name.utf8.count).prefix(beforeByte: ":")) }
        }
        let path: String = paths.first ?? mount.text(2)
        guard path.wholeMatch(of: /\/.*\/snapshots\/\d+\/fs/) != nil else {
            throw ShellError(.other, "find a layer's files", underlying: "unexpected path \(path)")
        }
        return path
    }

    /// Covers names, contents, links, owners, modes and extended attributes. It leaves out times,
    /// because directories that a layer only implies get that of the unpacking.
    private static func checksum(of directory: String) throws(ShellError) -> String {
        let script: String = """
            tar --create --directory "$1" --sort name --numeric-owner --mtime @0 --xattrs \
            --pax-option exthdr.name=x,exthdr.mtime=0,delete=atime,delete=ctime . | sha256sum
            """
        return try SystemCommand.run(
            "bash", ["-o", "pipefail", "-c", script, "bash", directory], limit: .minutes(30))
    }
}
