package import JSON

/// Removes what the page does not show. That halves a Pod, and keeps the passwords that people put
/// into environment variables and arguments away from the browser.
package enum ObjectTrimmer {
    package static func trim(_ whole: JSON) -> JSON {
        var object: JSON = whole
        // Their times tell when an EndpointSlice changed.
        object["metadata"]?["managedFields"] = keep(
            ["time"], of: whole["metadata"]?["managedFields"])
        object["metadata"]?["annotations"]?["kubectl.kubernetes.io/last-applied-configuration"] =
            .none
        switch whole["kind"]?.string {
        case "Node": object["status"]?["images"] = .none
        case "Pod":
            for field in ["containers", "initContainers", "ephemeralContainers"] {
                object["spec"]?[field] = keep(
                    ["name", "image", "resources"], of: whole["spec"]?[field])
            }
            object["spec"]?["volumes"] = keep(
                ["persistentVolumeClaim"], of: whole["spec"]?["volumes"])
        default: break
        }
        return object
    }

    /// The items of a list with only these fields.
    private static func keep(_ fields: [String], of list: JSON?) -> JSON? {
        guard let items = list?.array else { return .none }
        return .array(
            items.map { item in
                var kept: JSON = [:]
                for field in fields { kept[field] = item[field] }
                return kept
            })
    }
}
