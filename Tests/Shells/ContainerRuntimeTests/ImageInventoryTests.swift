import ContainerRuntime
import Testing

@Suite struct ImageInventoryTests {
    @Test func `a layer's name depends on all layers below it`() {
        #expect(ImageInventory.chainIDs(of: []) == [])
        #expect(
            ImageInventory.chainIDs(of: ["a", "b", "c"]) == [
                "a", "sha256:c8687a08aa5d6ed2044328fa6a697ab8e96dc34291e8c2034ae8c38e6fcc6d65",
                "sha256:fd4283a6ddaa46181b8c3bd3f2497dd8f801e80b395b78bd6331197ba8db877d",
            ])
    }

    @Test(
        arguments: [
            ("idle", ["extract-1", "top", "idle"]), ("used", nil), ("base", nil), ("gone", []),
        ] as [(String, [String]?)])
    func `a layer goes after those above it, and never under a container`(
        layer: String, order: [String]?
    ) {
        var inventory = ImageInventory()
        inventory.snapshots = [
            ("base", "", true), ("idle", "base", true), ("top", "idle", true),
            ("extract-1", "top", false), ("used", "base", true), ("0a1b", "used", false),
        ].map { .init(name: $0.0, parent: $0.1, isLayer: $0.2) }
        #expect(inventory.removalOrder(of: layer) == order)
    }
}
