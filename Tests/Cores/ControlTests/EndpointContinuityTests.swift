import Base
import Control
import JSON
import Objects
import Testing

/// Writes to several slices commit in any order, and an ingress controller sees every state.
@Suite struct EndpointContinuityTests {
    private static let service = ObjectKey(.services, namespace: "default", name: "web")
    private static let endpoints = ObjectKey(.endpoints, namespace: "default", name: "web")

    /// The endpoints of all slices as `name:port`, where a name is a Pod's or an address.
    private static func listed(_ cluster: ControlHarness) -> [String] {
        EndpointsTests.slices(cluster).flatMap { slice in
            let port = slice["ports"]?[0]?["port"]?.integer ?? 0
            return (slice["endpoints"]?.array ?? []).map {
                "\(($0["targetRef"]?["name"] ?? $0["addresses"]?[0])?.string ?? ""):\(port)"
            }
        }.sorted()
    }

    private static func expectListed(_ names: Set<String>, in cluster: inout ControlHarness) {
        cluster.check = { cluster in
            let missing = names.subtracting(listed(cluster).map { String($0.prefix { $0 != ":" }) })
            #expect(missing.isEmpty)
        }
    }

    private static func pod(_ name: String, ports: [String: Int64]) -> JSON {
        let list = ports.keys.sorted().map { key -> JSON in
            ["name": .string(key), "containerPort": .integer(ports[key] ?? 0)]
        }
        return SchedulerTests.pod(
            name, ["containers": [["name": "c", "image": "i", "ports": .array(list)]]])
    }

    private static func ports(_ target: String) -> JSON {
        ["ports": [["name": "web", "port": 80, "targetPort": .string(target)]]]
    }

    @Test(arguments: [[:], ["http": 1], ["http": 9_999]] as [[String: Int64]])
    func `a Pod with other ports does not touch the slice of a ready Pod`(ports: [String: Int64]) {
        var cluster = ControlHarness.cluster()
        cluster.user {
            $0.must(.create(.pods, Self.pod("server", ports: ["http": 80])))
            $0.must(.create(.services, EndpointsTests.service(Self.ports("http"))))
        }
        cluster.settle()
        let before = EndpointsTests.slices(cluster)
        cluster.user { $0.must(.create(.pods, Self.pod("other", ports: ports))) }
        cluster.settle()
        #expect(before.count == 1 && before.allSatisfy(EndpointsTests.slices(cluster).contains))
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `no Pod is missing while Pods and the target port change`(seed: UInt64) {
        var random = Random(seed: seed)
        var cluster = ControlHarness.cluster(seed: seed)
        var pods: [String: [String: Int64]] = [:]
        var target = "a"
        cluster.user { $0.must(.create(.services, EndpointsTests.service(Self.ports(target)))) }
        for round in 0..<10 {
            let removed = pods.keys.sorted().filter { _ in random.chance(0.2) }
            for name in removed { pods[name] = nil }
            Self.expectListed(Set(pods.keys), in: &cluster)
            target = ["a", "b", "c"][random.below(3)]
            cluster.user { api in
                for name in removed {
                    api.must(.delete(ObjectKey(.pods, namespace: "default", name: name)))
                }
                // The first seed fills more than one slice for the same ports.
                for number in 0..<(seed == 1 && round == 0 ? 130 : random.below(4)) {
                    let ports = ["a": 1 + Int64(random.below(2)), "b": 3, "c": 1]
                        .sorted { $0.key < $1.key }.filter { _ in random.chance(0.9) }
                    let name = "p\(round)-\(number)"
                    pods[name] = Dictionary(uniqueKeysWithValues: ports.map { ($0, $1) })
                    api.must(.create(.pods, Self.pod(name, ports: pods[name] ?? [:])))
                }
                api.must(.patch(Self.service, ["spec": Self.ports(target)]))
            }
            let isSettled = cluster.settle()
            #expect(isSettled)
            // A write to a slice that was just deleted is repeated after a pause.
            cluster.run(for: .milliseconds(300))
            #expect(Self.listed(cluster) == pods.map { "\($0):\($1[target] ?? 0)" }.sorted())
        }
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func `no address is missing while mirrored Endpoints change`(seed: UInt64) {
        var random = Random(seed: seed)
        var cluster = ControlHarness.cluster(seed: seed)
        var service = EndpointsTests.service()
        service["spec"]?["selector"] = nil
        cluster.user {
            $0.must(.create(.services, service))
            let metadata = service["metadata"] ?? [:]
            $0.must(
                .create(
                    .endpoints, ["apiVersion": "v1", "kind": "Endpoints", "metadata": metadata])
            )
        }
        var previous: Set<String> = []
        for _ in 0..<10 {
            let addresses = (1...8).map { "10.0.0.\($0)" }.filter { _ in random.chance(0.8) }
            let groups = Dictionary(grouping: addresses) { _ in random.below(3) }
            var expected: [String] = []
            let subsets = groups.keys.sorted().map { group -> JSON in
                let (members, port) = (groups[group] ?? [], Int64(1 + random.below(2)))
                expected += members.map { "\($0):\(port)" }
                return [
                    "addresses": .array(members.map { ["ip": .string($0)] }),
                    "ports": [["port": .integer(port)]],
                ]
            }
            Self.expectListed(previous.intersection(addresses), in: &cluster)
            cluster.user { $0.must(.patch(Self.endpoints, ["subsets": .array(subsets)])) }
            let isSettled = cluster.settle()
            #expect(isSettled)
            #expect(Self.listed(cluster) == expected.sorted())
            previous = Set(addresses)
        }
    }
}
