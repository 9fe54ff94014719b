import Base
package import JSON

/// Reads a file of manifests as `kubectl apply -f` does.
package enum ManifestReader {
    package struct Manifest: Equatable {
        package let object: JSON
        /// Where its document begins.
        package let line: Int
    }

    /// The objects in order, with the items of a list in its place.
    ///
    /// - Parameter complete: adds what an item leaves out, given the item and its list.
    package static func manifests(
        in bytes: [UInt8], complete: (JSON, JSON) -> JSON = withTypeOfList
    ) throws(YAMLBody.Malformed) -> [Manifest] {
        var manifests: [Manifest] = []
        for document in YAMLDocument.all(in: bytes) {
            let json: JSON = try json(of: document)
            // A list without items may have null for them.
            let isList: Bool = json["kind"]?.string?.hasByteSuffix("List") == true
            if json.isNull || isList && json["items"]?.isNull == true { continue }
            let objects: [JSON] = json["items"]?.array?.map { complete($0, json) } ?? [json]
            manifests += objects.map { Manifest(object: $0, line: document.line) }
        }
        return manifests
    }

    /// The API leaves the type out of the items of a list such as a PodList.
    package static func withTypeOfList(_ item: JSON, _ list: JSON) -> JSON {
        guard item["kind"] == nil, let kind = list["kind"]?.string, kind.hasByteSuffix("List")
        else {
            return item
        }
        var typed: JSON = item
        typed["apiVersion"] = item["apiVersion"] ?? list["apiVersion"]
        typed["kind"] = .string(String(kind.dropLastBytes("List".utf8.count)))
        return typed
    }

    private static func json(of document: YAMLDocument) throws(YAMLBody.Malformed) -> JSON {
        do {
            return try JSON(parsing: YAMLBody.jsonText(document.text).bytes, limits: .trusted)
        } catch var error as YAMLBody.Malformed {
            error.line = document.line + (error.line ?? 1) - 1
            throw error
        } catch {
            throw YAMLBody.Malformed("\(error)", line: document.line)
        }
    }
}
