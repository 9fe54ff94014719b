import Base
import JSON
import Objects

extension Convergence {
    /// With a pool, each LoadBalancer Service has an address that exactly one node announces; under
    /// the Local policy that is a node with one of its Pods.
    func announcements(_ running: [VirtualMachine]) -> String? {
        guard world.hasAddressPool else { return nil }
        for service in objects(.services) where service["spec"]?["type"] == "LoadBalancer" {
            let name: String = ObjectMeta(service["metadata"] ?? [:]).name
            let text: String? = service["status"]?["loadBalancer"]?["ingress"]?[0]?["ip"]?.string
            guard let address = text.flatMap({ IPv4Address($0) }) else {
                return "Service \(name) has no address"
            }
            let holders: [VirtualMachine] = running.filter { $0.announced.contains(address) }
            guard holders.count == 1 else { return "\(holders.count) nodes announce \(address)" }
            guard service["spec"]?["externalTrafficPolicy"] == "Local" else { continue }
            let selector: LabelSelector = LabelSelector(
                ["matchLabels": service["spec"]?["selector"] ?? [:]])
            let hasEndpoint: Bool = objects(.pods).map(Pod.init).contains {
                $0.nodeName == holders[0].name.text && selector.matches($0.metadata.labels)
            }
            if !hasEndpoint { return "\(holders[0].name) announces \(address) without an endpoint" }
        }
        return nil
    }
}
