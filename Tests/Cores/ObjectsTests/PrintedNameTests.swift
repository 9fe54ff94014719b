import Objects
import Testing

@Suite struct PrintedNameTests {
    @Test(
        arguments: [
            ("data", nil, "default/data"), ("data", "shop", "shop/data"),
            ("shop/data", nil, "shop/data"), ("shop/data", "shop", "shop/data"),
            ("persistentvolumeclaim/data", "shop", "shop/data"), ("shop/data", "other", nil),
            ("shop/", nil, nil), ("a/b/c", nil, nil), ("Data", nil, nil), ("data", "..", nil),
        ] as [(String, String?, String?)])
    func `a PVC is named as commands print it`(text: String, namespace: String?, title: String?) {
        #expect(
            PrintedName.claim(text, in: namespace).map { "\($0.namespace)/\($0.name)" } == title)
    }

    @Test func `a node is named as kubectl prints it`() {
        #expect(["node/a", "node-1"].map(PrintedName.node) == ["a", "node-1"])
    }
}
