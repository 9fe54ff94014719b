import Base
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import GRPCProtobuf
import HostSystem
package import Kubelet
import SwiftProtobuf

/// Performs a ``CSIRequest``. Each call has a connection of its own, so that a driver may restart
/// between calls, and one that hangs holds up nothing else.
package struct CSIClient: Sendable {
    private static let node: String = "csi.v1.Node"
    private static let registration: String = "pluginregistration.Registration"

    private let files: CSIFiles
    private let deadline: ContinuousClock.Instant
    private let builtIn: (any BuiltInDriver)?

    package init(
        _ files: CSIFiles, deadline: ContinuousClock.Instant, builtIn: (any BuiltInDriver)? = nil
    ) {
        self.builtIn = builtIn
        self.files = files
        self.deadline = deadline
    }

    package func perform(_ request: CSIRequest) async throws -> RuntimeResponse {
        switch request {
        case .inspect(let socket): return .plugin(try await inspect(socket))
        case .notify(let socket, let error):
            guard driver(at: socket) == nil else { break }
            let status: Pluginregistration_RegistrationStatus = .with {
                $0.pluginRegistered = error == nil
                $0.error = error ?? ""
            }
            try await send("NotifyRegistrationStatus", status, to: socket, Self.registration)
        case .stage(let call):
            try await mount(call, "NodeStageVolume", messages(call).stage)
        case .publish(let call, let steps):
            try await mount(call, "NodePublishVolume", messages(call).publish)
            do {
                if !steps.isEmpty { try await onThreadOfItsOwn { try PodFiles.prepare(steps) } }
            } catch {
                // Not final, because the volume is published.
                throw Kubelet.RuntimeError(.unavailable, "cannot apply fsGroup: \(error)")
            }
        case .unpublish(let point, let endpoint, let subPaths):
            // They would keep the file system mounted whatever the driver does.
            try await onThreadOfItsOwn { try PodFiles.unmount(below: subPaths) }
            try await unmount(point, "NodeUnpublishVolume", endpoint) { $0.unpublish }
        case .unstage(let point, let endpoint):
            try await unmount(point, "NodeUnstageVolume", endpoint) { $0.unstage }
        case .expand(let call, let bytes):
            if let driver = driver(at: call.endpoint) {
                try await driver.expand(call)
                break
            }
            try await send("NodeExpandVolume", messages(call).expand(to: bytes), to: call.endpoint)
        case .statistics(let call):
            if let driver = driver(at: call.endpoint) {
                return .fileSystem(try await driver.statistics(call))
            }
            let response: Csi_V1_NodeGetVolumeStatsResponse = try await fetch(
                "NodeGetVolumeStats", messages(call).statistics, to: call.endpoint)
            return .fileSystem(MachineStatistics.FileSystem(response))
        }
        return .done
    }

    private func driver(at endpoint: String?) -> (any BuiltInDriver)? {
        builtIn?.plugin.endpoint == endpoint ? builtIn : nil
    }

    private func mount(_ call: CSICall, _ method: String, _ message: some Message) async throws {
        try await onThreadOfItsOwn { try files.prepare(call.point) }
        if let driver = driver(at: call.endpoint) { return try await driver.mount(call) }
        try await send(method, message, to: call.endpoint)
    }

    private func messages(_ call: CSICall) -> CSIMessages {
        CSIMessages(call: call, root: files.root)
    }

    private func inspect(_ socket: String) async throws -> CSIPlugin {
        if let driver = driver(at: socket) { return driver.plugin }
        let info: Pluginregistration_PluginInfo = try await fetch(
            "GetInfo", to: socket, Self.registration)
        let versions: [String] = info.supportedVersions
        guard info.type == "CSIPlugin",
            versions.contains(where: { $0.hasBytePrefix("1.") || $0.hasBytePrefix("v1.") })
        else {
            throw Kubelet.RuntimeError(
                .invalidArgument,
                "plugin \(info.name) is a \(info.type) of versions \(versions); only CSI 1.x "
                    + "plugins are supported")
        }
        let endpoint: String =
            info.endpoint.isEmpty ? socket : String(info.endpoint.trimmingPrefix("unix://"))
        let node: Csi_V1_NodeGetInfoResponse = try await fetch("NodeGetInfo", to: endpoint)
        var plugin: CSIPlugin = CSIPlugin(
            name: info.name, endpoint: endpoint, nodeID: node.nodeID)
        plugin.volumesMax = node.maxVolumesPerNode
        plugin.topology = node.accessibleTopology.segments
        let offered: Csi_V1_NodeGetCapabilitiesResponse = try await fetch(
            "NodeGetCapabilities", to: endpoint)
        plugin.capabilities = Set(
            offered.capabilities.compactMap { CSIPlugin.Capability(rawValue: $0.rpc.type) })
        return plugin
    }

    private func unmount(
        _ point: CSIMountPoint, _ method: String, _ endpoint: String?,
        request: (CSIMessages) -> some Message
    ) async throws {
        if let driver = driver(at: endpoint) {
            try await driver.unmount(point)
        } else if let endpoint {
            let call: CSICall = CSICall(endpoint: endpoint, point: point)
            do {
                try await send(method, request(messages(call)), to: endpoint)
            } catch let error as Kubelet.RuntimeError where error.code == .notFound {
                // The volume was deleted while this node was away, or by an earlier call.
            }
        }
        try await onThreadOfItsOwn { try files.remove(point) }
    }

    /// For calls whose response says nothing.
    private func send(
        _ method: String, _ message: some Message, to socket: String, _ service: String = node
    ) async throws {
        let _: Google_Protobuf_Empty = try await fetch(method, message, to: socket, service)
    }

    private func fetch<Request: Message, Response: Message>(
        _ method: String, _ message: Request = Google_Protobuf_Empty(), to socket: String,
        _ service: String = node
    ) async throws -> Response {
        do {
            return try await withPluginConnection(to: socket) { client in
                try await client.unary(
                    request: ClientRequest(message: message),
                    descriptor: MethodDescriptor(fullyQualifiedService: service, method: method),
                    serializer: ProtobufSerializer<Request>(),
                    deserializer: ProtobufDeserializer<Response>(), options: .within(deadline)
                ) { try $0.message }
            }
        } catch let error as RPCError {
            throw Kubelet.RuntimeError(ofDriver: error)
        }
    }
}
