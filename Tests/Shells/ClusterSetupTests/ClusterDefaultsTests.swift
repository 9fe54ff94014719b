import Base
import ClusterSetup
import JSON
import NodeConfiguration
import Objects
import PKI
import TestSupport
import Testing

@Suite struct ClusterDefaultsTests {
    @Test(arguments: [false, true])
    func `a new cluster has the load balancer, and Traefik if asked`(hasTraefik: Bool) throws {
        let folder = try DiskFolder()
        let configuration = try MachineConfiguration(
            yaml: "name: a\naddress: 192.0.2.1\ndataDirectory: \(folder.path)\n", file: "config")
        _ = try ClusterCreation(configuration: configuration, hasTraefik: hasTraefik)
            .create(at: WallTime(seconds: 1_700_000_000))
        let documents = try IdentityDirectory(dataDirectory: folder.path).read().bootstrap
        let document = try #require(documents?.first { $0.name == ClusterSettings.key.name })
        let settings = ClusterSettings(try JSON(parsing: document.text))
        #expect(settings.isLoadBalancerEnabled && settings.isTraefikEnabled == hasTraefik)
        #expect(settings.isEnabled(.traefikCRDs))
    }
}
