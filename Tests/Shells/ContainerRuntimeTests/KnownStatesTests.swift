import Base
import ContainerRuntime
import Kubelet
import Testing

@Suite struct KnownStatesTests {
    private let sandbox = SandboxState(
        id: "s1", podName: "web", podNamespace: "default", podUID: "u1", attempt: 0,
        isReady: true, createdAt: WallTime(seconds: 1), addresses: ["10.244.0.2"])

    @Test func aListForgetsWhatIsGoneAndNotWhatWasMadeMeanwhile() {
        var known = KnownStates()
        known.noteMade(sandbox)
        let before = known
        var fresh = sandbox
        fresh.id = "s2"
        known.noteMade(fresh)
        known.note(RuntimeState(), since: before)
        #expect(known.sandboxes.keys.sorted() == ["s2"])
    }
}
