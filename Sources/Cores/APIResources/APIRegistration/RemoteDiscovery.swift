import APISchema
import Base
package import JSON
import Objects
package import Store

/// What another server told of a group version: its resources, and where and how it describes
/// them. The leader asks and keeps the answer in the Store, so every machine tells clients the
/// same, also of a server that does not answer any more.
package struct RemoteDiscovery: Sendable, Equatable {
    /// As `/apis/GROUP/VERSION` lists them.
    let resources: [JSON]
    /// Where the server has its OpenAPI v3 document; empty when it has none.
    package let documentURL: String
    /// Its part of the Swagger document.
    package let paths: JSONObject
    package let definitions: JSONObject

    /// The text that the Store keeps; larger ones lack what is in the Swagger document.
    private static let bytesMax = 1024 * 1024

    /// Reads the answers of a server; nil when there is no list of resources among them.
    ///
    /// - Parameters:
    ///   - list: that of `/apis/GROUP/VERSION`.
    ///   - index: that of `/openapi/v3`, if there is one.
    ///   - swagger: that of `/openapi/v2`, if there is one.
    package init?(of apiVersion: String, list: [UInt8], index: [UInt8]?, swagger: [UInt8]?) {
        guard let list = try? JSON(parsing: list), list["kind"] == "APIResourceList" else {
            return nil
        }
        resources = list.list("resources").filter { !$0.text("name").isEmpty }
        let index = index.flatMap { try? JSON(parsing: $0) }
        let path = "apis/\(apiVersion)"
        let url = index?["paths"]?[path]?.text("serverRelativeURL") ?? ""
        // The path is served here, too, so only what follows it is the server's to say.
        documentURL = url.hasBytePrefix("/openapi/v3/\(path)") ? url : ""
        let swagger = swagger.flatMap { try? JSON(parsing: $0) }
        paths = JSONObject(
            (swagger?["paths"]?.object ?? JSONObject()).filter {
                $0.name.hasBytePrefix("/\(path)/")
            }
                .map { ($0.name, $0.value) })
        definitions = swagger?["definitions"]?.object ?? JSONObject()
    }

    /// The document that the Store keeps under ``key(of:)``.
    package func document(of name: String) -> [UInt8] {
        var document: JSON = [
            "apiVersion": "podmesh.io/v1", "kind": "RemoteDiscovery",
            "metadata": ["name": .string(name)], "resources": .array(resources),
            "documentURL": .string(documentURL),
        ]
        let small = document.bytes
        document["paths"] = .object(paths)
        document["definitions"] = .object(definitions)
        let whole = document.bytes
        guard whole.count > Self.bytesMax else { return whole }
        return small.count > Self.bytesMax ? [] : small
    }

    /// Reads what the Store has kept.
    package init?(stored document: Document) {
        guard let json = try? JSON(parsing: document.bytes) else { return nil }
        resources = json.list("resources")
        documentURL = json.text("documentURL")
        paths = json["paths"]?.object ?? JSONObject()
        definitions = json["definitions"]?.object ?? JSONObject()
    }

    /// Where the Store keeps what is known of the group version of an APIService.
    package static func key(of apiService: String) -> Key {
        Key(group: "podmesh.io", resource: "remotediscoveries", name: apiService)
    }

    package static let range = KeyRange.resource(group: "podmesh.io", resource: "remotediscoveries")
}

extension RemoteDiscovery {
    /// The resources as aggregated discovery tells of them
    /// (`apiserver/pkg/endpoints`, ConvertGroupVersionIntoToDiscovery).
    package func aggregatedResources(group: String, version: String) -> [JSON] {
        var list: [JSON] = []
        var places: [String: Int] = [:]
        func kind(_ resource: JSON) -> JSON {
            let (ownGroup, ownVersion) = (resource.text("group"), resource.text("version"))
            return [
                "group": .string(ownGroup.isEmpty ? group : ownGroup),
                "version": .string(ownVersion.isEmpty ? version : ownVersion),
                "kind": .string(resource.text("kind")),
            ]
        }
        // Those with a slash are parts of others, which may stand behind them.
        for resource in resources where !resource.text("name").containsBytes("/") {
            var entry: JSON = [
                "resource": resource["name"] ?? "", "responseKind": kind(resource),
                "scope": Self.scope(resource),
                "singularResource": .string(resource.text("singularName")),
                "verbs": .array(resource.list("verbs")),
            ]
            for name in ["shortNames", "categories"] where !resource.list(name).isEmpty {
                entry[name] = resource[name]
            }
            places[resource.text("name")] = list.count
            list.append(entry)
        }
        for resource in resources {
            let parts = resource.text("name").splitBytes(separator: "/", maxSplits: 1).map(
                String.init)
            guard parts.count == 2 else { continue }
            let place = places[parts[0]] ?? list.count
            if place == list.count {
                places[parts[0]] = place
                list.append([
                    "resource": .string(parts[0]),
                    "responseKind": ["group": "", "version": "", "kind": ""],
                    "scope": Self.scope(resource), "singularResource": "", "verbs": [],
                ])
            }
            let entry: JSON = [
                "subresource": .string(parts[1]), "responseKind": kind(resource),
                "verbs": .array(resource.list("verbs")),
            ]
            list[place]["subresources"] = .array(list[place].list("subresources") + [entry])
        }
        return list
    }

    private static func scope(_ resource: JSON) -> JSON {
        resource.flag("namespaced") ? "Namespaced" : "Cluster"
    }
}
