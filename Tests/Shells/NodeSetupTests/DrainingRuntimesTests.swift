import NodeSetup
import Testing

@Suite struct DrainingRuntimesTests {
    @Test(arguments: [
        ([1, 6, 20], true), ([1, 6, 22], false), ([1, 7, 2], true), ([1, 7, 3], false),
        ([2, 0, 0], false),
    ])
    func `only a containerd that cuts logs short needs the script`(version: [Int], needs: Bool) {
        #expect(DrainingRuntimes.areNeeded(byContainerd: version) == needs)
    }
}
