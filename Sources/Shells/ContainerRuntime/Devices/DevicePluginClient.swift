import Base
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import Kubelet

/// Calls a device plugin. Field numbers are those of `deviceplugin/v1beta1/api.proto`.
struct DevicePluginClient: Sendable {
    let socket: String

    private static let service: String = "v1beta1.DevicePlugin"

    /// Reports each list of devices, until the plugin goes away.
    func watch(_ report: @escaping @Sendable (DevicePlugin) -> Void) async throws {
        let options: WireMessage = try await call("GetDevicePluginOptions")
        try await withPluginConnection(to: socket) { client in
            try await client.serverStreaming(
                request: ClientRequest(message: WireMessage()),
                descriptor: MethodDescriptor(
                    fullyQualifiedService: Self.service, method: "ListAndWatch"),
                serializer: WireSerializer(), deserializer: WireDeserializer(), options: .defaults
            ) { response in
                for try await list in response.messages {
                    let health: [String: Bool] = list.map(1).mapValues { $0 == "Healthy" }
                    var plugin: DevicePlugin = DevicePlugin(
                        socket: socket, needsPreStart: options.number(1) != 0, health: health)
                    plugin.hasPreferences = options.number(2) != 0
                    report(plugin)
                }
            }
        }
    }

    func choose(_ count: Int, among ids: [String]) async throws -> [String] {
        var (container, request): (WireMessage, WireMessage) = (WireMessage(), WireMessage())
        for id in ids { container.append(1, id) }
        container.append(3, UInt64(count))
        request.append(1, container.bytes)
        return try await call("GetPreferredAllocation", request).message(1).messages(1)
            .map { String(decoding: $0.bytes, as: UTF8.self) }
    }

    /// Returns a `ContainerAllocateResponse`.
    fileprivate func allocate(_ grant: DeviceGrant) async throws -> WireMessage {
        var (ids, request): (WireMessage, WireMessage) = (WireMessage(), WireMessage())
        for id in grant.ids { ids.append(1, id) }
        request.append(1, ids.bytes)
        guard let response = try await call("Allocate", request).messages(1).first else {
            throw Kubelet.RuntimeError(.other, "the plugin's response is empty")
        }
        let usesCDI: Bool =
            !response.messages(5).isEmpty
            || response.map(4).keys.contains { $0.hasBytePrefix("cdi.k8s.io/") }
        // NVIDIA's plugin sets a variable to "void" when it relies on CDI.
        let hasOtherMeans: Bool =
            !response.messages(2).isEmpty || !response.messages(3).isEmpty
            || response.map(1).values.contains { $0 != "void" }
        guard grant.hasCDI || !usesCDI || hasOtherMeans else {
            throw Kubelet.RuntimeError(
                .other,
                "the plugin relies on CDI; use containerd 1.7 or newer with enable_cdi = true, or "
                    + "turn CDI off in the plugin")
        }
        if grant.plugin.needsPreStart { _ = try await call("PreStartContainer", ids) }
        return response
    }

    private func call(_ method: String, _ message: WireMessage = WireMessage()) async throws
        -> WireMessage
    {
        var options: CallOptions = .within(.now + .seconds(30))
        // A plugin may register a moment before it listens.
        options.waitForReady = true
        return try await withPluginConnection(to: socket) {
            try await $0.call(Self.service, method, message, options)
        }
    }
}

extension ContainerConfiguration {
    /// Adds what the device plugins ask for. The Pod's own variables and mounts win.
    mutating func allocateDevices() async throws(Kubelet.RuntimeError) {
        for grant in deviceGrants {
            do {
                add(try await DevicePluginClient(socket: grant.plugin.socket).allocate(grant))
            } catch {
                throw Kubelet.RuntimeError(
                    .misconfigured, "cannot allocate \(grant.resource): \(error)")
            }
        }
    }

    private mutating func add(_ response: WireMessage) {
        let variables: [EnvironmentVariable] = response.messages(1).map {
            EnvironmentVariable(name: $0.text(1), value: $0.text(2))
        }
        environment = variables + environment
        for mount in response.messages(2)
        where !mounts.contains(where: { $0.containerPath == mount.text(1) }) {
            mounts.append(
                Mount(
                    hostPath: mount.text(2), containerPath: mount.text(1),
                    readOnly: mount.number(3) != 0))
        }
        devices += response.messages(3).map {
            Device(
                hostPath: $0.text(2), containerPath: $0.text(1),
                isReadOnly: !$0.text(3).contains("w"))
        }
        annotations.merge(response.map(4)) { own, _ in own }
        cdiDevices += response.messages(5).map { $0.text(1) }
    }
}
