import Base
import HostSystem
import JSON
import ReplicatedStorage

/// The clients that this node has had admitted, in `ceph/clients`. A file is named after the
/// client's address, and holds its image and ``RBDDevice/mapping``.
struct ClientRecords: Sendable {
    let client: CephClient

    private var directory: String { "\(client.files.root)/clients" }

    private static func name(of address: String) -> String { address.replacing("/", with: "_") }

    func add(_ address: String, of device: RBDDevice) throws {
        try add(address, image: device.image, mapping: device.mapping)
    }

    func add(_ address: String, of mount: SharedMount) throws {
        try add(address, image: mount.name, mapping: mount.mapping)
    }

    private func add(_ address: String, image: String, mapping: String?) throws {
        guard let mapping else { return }
        try Folder.make(directory)
        try Folder.replace(
            Self.name(of: address), in: directory, with: [Array("\(image) \(mapping)".utf8)],
            calls: DiskCalls())
    }

    func forget(_ address: String) throws {
        try Folder.remove("\(directory)/\(Self.name(of: address))")
    }

    /// This blocks.
    func inspect() -> LocalClients {
        var found: LocalClients = LocalClients()
        for image in RBDDevice.images {
            let device: RBDDevice = RBDDevice(image: image, client: client)
            if device.hasDied { found.dead[image] = device.attachmentUID }
        }
        for name in SharedMount.names {
            let mount: SharedMount = SharedMount(name: name, files: client.files)
            if mount.hasDied { found.dead[name] = mount.attachmentUID }
        }
        found.abandoned = ImageLease.abandoned
        found.osdUsage = AdminSocket.osdUsage
        for name in (try? Folder.list(directory)) ?? [] where !name.hasByteSuffix(".tmp") {
            let text: String = (try? SystemFile.text(of: "\(directory)/\(name)")) ?? ""
            let words: [Substring] = text.splitBytes(separator: " ")
            guard words.count == 2 else { continue }
            let device: RBDDevice = RBDDevice(image: String(words[0]), client: client)
            let mapping: String? =
                device.mapping ?? SharedMount(name: device.image, files: client.files).mapping
            let isGone: Bool = mapping.map { $0 != words[1] } ?? (device.path == nil)
            if isGone { found.gone.append(name.replacing("_", with: "/")) }
        }
        return found
    }
}
