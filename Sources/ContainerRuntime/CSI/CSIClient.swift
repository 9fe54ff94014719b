import GRPCCore
import GRPCNIOTransportHTTP2Posix
import HostSystem
package import Kubelet

/// Performs a ``CSIRequest``. Each call has a connection of its own, so that a driver may restart
/// between calls, and one that hangs holds up nothing else.
package struct CSIClient: Sendable {
    private static let registration: String = "pluginregistration.Registration"

    private let files: CSIFiles
    private let deadline: ContinuousClock.Instant

    package init(_ files: CSIFiles, deadline: ContinuousClock.Instant) {
        self.files = files
        self.deadline = deadline
    }

    package func perform(_ request: CSIRequest) async throws -> RuntimeResponse {
        switch request {
        case .inspect(let socket): return .plugin(try await inspect(socket))
        case .notify(let socket, let error):
            var status: WireMessage = WireMessage()
            status.append(1, error == nil ? 1 : 0)
            status.append(2, error ?? "")
            try await send("NotifyRegistrationStatus", status, to: socket, Self.registration)
        case .stage(let call):
            try await onThreadOfItsOwn { try files.prepare(call.point) }
            try await send("NodeStageVolume", messages(call).stage, to: call.endpoint)
        case .publish(let call, let steps):
            try await onThreadOfItsOwn { try files.prepare(call.point) }
            try await send("NodePublishVolume", messages(call).publish, to: call.endpoint)
            do {
                if !steps.isEmpty { try await onThreadOfItsOwn { try PodFiles.prepare(steps) } }
            } catch {
                // Not final, because the volume is published.
                throw Kubelet.RuntimeError(.unavailable, "cannot apply fsGroup: \(error)")
            }
        case .unpublish(let point, let endpoint, let subPaths):
            // They would keep the file system mounted whatever the driver does.
            try await onThreadOfItsOwn { try PodFiles.unmount(below: subPaths) }
            try await unmount(point, "NodeUnpublishVolume", endpoint)
        case .unstage(let point, let endpoint):
            try await unmount(point, "NodeUnstageVolume", endpoint)
        case .expand(let call, let bytes):
            try await send("NodeExpandVolume", messages(call).expand(to: bytes), to: call.endpoint)
        case .statistics(let call):
            let response: WireMessage = try await send(
                "NodeGetVolumeStats", messages(call).statistics, to: call.endpoint)
            return .fileSystem(MachineStatistics.FileSystem(volumeStatistics: response))
        }
        return .done
    }

    private func messages(_ call: CSICall) -> CSIMessages {
        CSIMessages(call: call, root: files.root)
    }

    private func inspect(_ socket: String) async throws -> CSIPlugin {
        let info: WireMessage = try await send("GetInfo", to: socket, Self.registration)
        let versions: [String] = info.messages(4).map { String(decoding: $0.bytes, as: UTF8.self) }
        guard info.text(1) == "CSIPlugin",
            versions.contains(where: { $0.hasPrefix("1.") || $0.hasPrefix("v1.") })
        else {
            throw Kubelet.RuntimeError(
                .invalidArgument,
                "plugin \(info.text(2)) is a \(info.text(1)) of versions \(versions); only CSI 1.x "
                    + "plugins are supported")
        }
        let endpoint: String =
            info.text(3).isEmpty ? socket : String(info.text(3).trimmingPrefix("unix://"))
        let node: WireMessage = try await send("NodeGetInfo", to: endpoint)
        var plugin: CSIPlugin = CSIPlugin(
            name: info.text(2), endpoint: endpoint, nodeID: node.text(1))
        plugin.volumesMax = Int64(bitPattern: node.number(2))
        plugin.topology = node.message(3).map(1)
        plugin.capabilities = Set(
            try await send("NodeGetCapabilities", to: endpoint).messages(1).compactMap {
                CSIPlugin.Capability(rawValue: $0.message(1).number(1))
            })
        return plugin
    }

    private func unmount(_ point: CSIMountPoint, _ method: String, _ endpoint: String?) async throws
    {
        if let endpoint {
            let call: CSICall = CSICall(endpoint: endpoint, point: point)
            do {
                try await send(method, messages(call).volumeAndPath, to: endpoint)
            } catch let error as Kubelet.RuntimeError where error.code == .notFound {
                // The volume was deleted while this node was away, or by an earlier call.
            }
        }
        try await onThreadOfItsOwn { try files.remove(point) }
    }

    @discardableResult
    private func send(
        _ method: String, _ message: WireMessage = WireMessage(), to socket: String,
        _ service: String = "csi.v1.Node"
    ) async throws -> WireMessage {
        let transport: HTTP2ClientTransport.Posix = try HTTP2ClientTransport.Posix(
            target: .unixDomainSocket(path: socket, authority: "localhost"),
            transportSecurity: .plaintext)
        let client: GRPCClient<HTTP2ClientTransport.Posix> = GRPCClient(transport: transport)
        // Cancelled on return. A graceful shutdown would wait for a driver that hangs.
        async let _: Void? = try? client.runConnections()
        do {
            return try await client.call(service, method, message, .within(deadline))
        } catch let error as RPCError {
            throw Kubelet.RuntimeError(ofDriver: error)
        }
    }
}
