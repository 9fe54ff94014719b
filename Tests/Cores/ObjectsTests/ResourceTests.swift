import Objects
import Testing

@Suite struct ResourceTests {
    @Test func `resources are equal by group, plural and version, whoever made them`() {
        func pods(group: String = "", version: String = "v1", kind: String = "Pod") -> Resource {
            Resource(group: group, version: version, plural: "pods", kind: kind, isNamespaced: true)
        }
        #expect(pods() == .pods)
        #expect(Set([pods(), pods(kind: "Odd"), .pods]).count == 1)
        #expect(pods(kind: "Odd").kind == "Odd")
        #expect(pods(group: "apps") != .pods)
        #expect(pods(version: "v2") != .pods)
        #expect(Resource.pods.namedByKind.plural == "Pod")
    }
}
