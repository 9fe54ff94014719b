import APISchema
package import Base
package import JSON

/// Which class is that of objects that name none.
package enum DefaultClass {
    /// Either annotation will do; the second one is that of old charts.
    package static let ofStorage = [
        "storageclass.kubernetes.io/is-default-class",
        "storageclass.beta.kubernetes.io/is-default-class",
    ]
    package static let ofIngress = ["ingressclass.kubernetes.io/is-default-class"]

    /// Few texts need to be read to know that they say no such thing.
    package static let mark = ByteSearch(for: Array("/is-default-class".utf8))
}

extension JSON {
    package func isDefaultClass(by annotations: [String]) -> Bool {
        let present = self["metadata"]?["annotations"] ?? [:]
        return annotations.contains { present.text($0) == "true" }
    }

    /// The cell of a class' name, which says whether it is the default.
    func nameOfClass(markedBy annotations: [String]) -> JSON {
        let name = self["metadata"]?.text("name") ?? ""
        return .string(isDefaultClass(by: annotations) ? name + " (default)" : name)
    }
}
