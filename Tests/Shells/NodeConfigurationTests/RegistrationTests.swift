import NodeConfiguration
import Testing

@Suite struct RegistrationTests {
    @Test(arguments: [
        ("node: {labels: [a b=c]}", #"node.labels has "a b=c""#),
        ("node: {labels: [node-role.kubernetes.io/worker=true]}", "kubectl label node"),
        ("node: {labels: [kubernetes.io/hostname=b]}", "is reserved"),
        ("node: {taints: [a=b]}", "must end in :NoSchedule"),
        ("node: {taints: ['a=b:NoExecute', 'a:NoExecute']}", "a:NoExecute twice"),
        ("node: {externalAddress: a.example}", "must be an IPv4 address"),
        ("api: {tlsSANs: ['a.example:6443']}", "no DNS name or IPv4 address"),
        ("traefik: {arguments: [log.level=DEBUG]}", "of the form --NAME"),
        ("traefik: {ports: {dns: 53/ICMP}}", "such as 5432 or 53/UDP"),
        ("traefik: {ports: {'a,b': 1}}", "needs another name"),
    ])
    func `a mistake is rejected before the node registers`(line: String, message: String) throws {
        let error = try #require(throws: ConfigurationError.self) {
            try MachineConfiguration(yaml: "name: a\naddress: 192.0.2.1\n\(line)", file: "")
        }
        #expect(error.line == 3 && error.message.contains(message))
    }
}
