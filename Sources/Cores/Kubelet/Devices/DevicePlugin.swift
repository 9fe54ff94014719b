import Base
import JSON
import Objects

/// What a device plugin (`deviceplugin/v1beta1`) has last reported.
package struct DevicePlugin: Sendable, Equatable {
    package let socket: String
    package let needsPreStart: Bool
    /// Whether it responds to `GetPreferredAllocation`.
    package var hasPreferences: Bool = false
    /// Whether each device is healthy, by its ID.
    let health: [String: Bool]

    package init(socket: String, needsPreStart: Bool, health: [String: Bool]) {
        self.socket = socket
        self.needsPreStart = needsPreStart
        self.health = health
    }
}

/// Devices that their plugin is to make available to a container.
package struct DeviceGrant: Sendable, Equatable {
    package let resource: String
    package let plugin: DevicePlugin
    package let ids: [String]
    /// A runtime without CDI ignores what the plugin says in those terms.
    package let hasCDI: Bool
}

extension Node {
    /// Lists the resources that come from device plugins, so that after a reboot their Pods wait
    /// for the plugin, and those of an administrator's own extended resources do not.
    static let deviceResourcesAnnotation: String = "podmesh.io/device-resources"

    var deviceResources: [String] {
        (metadata.annotations[Self.deviceResourcesAnnotation] ?? "").splitBytes(separator: ",")
            .map(String.init)
    }
}
