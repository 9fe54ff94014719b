import Base
import Objects
import Store

/// The resources that CustomResourceDefinitions and APIServices add to the API.
package struct ResourceAdditions: Sendable {
    /// By group and plural.
    private var custom: OrderedTree<CustomDefinitions> = OrderedTree()
    /// By the name of the APIService.
    private var others: OrderedTree<RemoteAPI> = OrderedTree()
    private var converterCount: Int = 0

    package init() {}

    var hasConverters: Bool { converterCount > 0 }

    /// - Parameter name: that of the CustomResourceDefinition, which is `PLURAL.GROUP`.
    package mutating func set(_ definitions: CustomDefinitions?, named name: String) {
        func converters(_ definitions: CustomDefinitions?) -> Int {
            definitions?.kept.count { $0.conversion?.webhook != nil } ?? 0
        }
        let parts: [Substring] = name.splitBytes(separator: ".", maxSplits: 1)
        let key: Key = Key(
            group: String(parts.last ?? ""), resource: String(parts.first ?? ""), name: "")
        converterCount += converters(definitions) - converters(custom.removeValue(forKey: key))
        if let definitions { _ = custom.updateValue(definitions, forKey: key) }
    }

    /// - Parameter name: that of the APIService, which is `VERSION.GROUP`.
    package mutating func set(_ remote: RemoteAPI?, named name: String) {
        let key: Key = Key(group: "", resource: "", name: name)
        _ = others.removeValue(forKey: key)
        if let remote { _ = others.updateValue(remote, forKey: key) }
    }

    subscript(group: String, plural: String) -> CustomDefinitions? {
        custom[Key(group: group, resource: plural, name: "")]
    }

    func first(inGroup group: String, where matches: (Resource) -> Bool) -> ResourceDefinition? {
        var found: ResourceDefinition?
        custom.forEach(from: Key(group: group, resource: "", name: "")) { key, definitions in
            guard key.group == group else { return false }
            found = definitions.served.first { matches($0.resource) }
            return found == nil
        }
        return found
    }

    func remote(_ apiVersion: @autoclosure () -> String) -> RemoteAPI? {
        guard !others.isEmpty else { return nil }
        let parts: [Substring] = apiVersion().splitBytes(separator: "/", maxSplits: 1)
        let name: String = "\(parts.last ?? "").\(parts.dropLast().joined())"
        return others[Key(group: "", resource: "", name: name)]
    }

    /// In the order in which discovery lists them.
    var served: [ResourceDefinition] {
        custom.values.flatMap(\.served).sorted {
            let (left, right): (Resource, Resource) = ($0.resource, $1.resource)
            if left.group != right.group { return left.group < right.group }
            if left.version != right.version {
                return VersionRank(left.version) < VersionRank(right.version)
            }
            return left.plural < right.plural
        }
    }

    /// In the order of their APIServices' names.
    var remotes: [RemoteAPI] { others.values }
}
