package import JSON
package import Objects
package import Store

/// How the documents of one version of a resource are kept as documents of another: one object in
/// the Store, seen through two paths. A definition without a conversion is kept as it is.
package struct ResourceConversion: Sendable {
    /// The resource whose documents the Store keeps.
    package let stored: Resource
    /// Makes a document of this version of a stored one.
    package let fromStored: @Sendable (JSON) -> JSON
    /// Makes the document to store of one of this version.
    package let toStored: @Sendable (JSON) -> JSON
    /// Whether new documents of this version are stored as they are.
    package var keepsText = false
    /// Whether a stored document is known to be as this version would show it.
    var isShown: @Sendable (Document) -> Bool = { _ in false }
    /// The version in which documents are kept, where ``stored`` does not name it.
    package var storedVersion: String?
    /// The version in which new documents are kept of a resource that a user defined; nil for that
    /// version itself.
    package var keeper: ResourceDefinition?
    /// Who converts documents, where the functions above know too little.
    package var webhook: ConversionWebhook?
}

extension ResourceDefinition {
    /// The resource under whose name the Store keeps the documents.
    package var storage: Resource { conversion?.stored ?? resource }

    /// Who must convert a stored document to this version; nil where ``served(_:)`` can.
    package func converter(of document: Document) -> ConversionWebhook? {
        guard let webhook = conversion?.webhook, !renderer.isOwn(document) else { return nil }
        return webhook
    }

    /// Whether a document is kept in the version in which it would be written today.
    package func isCurrent(_ document: Document) -> Bool {
        guard custom != nil else { return true }
        return (conversion?.keeper ?? self).renderer.isOwn(document)
    }

    /// A stored document as one of this version, in the form in which the Store would keep it.
    package func served(_ document: Document) -> Document {
        guard let conversion, !conversion.isShown(document) else { return document }
        var document = document
        document.bytes = stored(conversion.fromStored(document.parse())).bytes
        return document
    }

    /// The text under which the Store keeps a document of this version, ready to be stored.
    package func storedBytes(_ document: JSON) -> [UInt8] {
        guard let conversion else { return document.bytes }
        return conversion.toStored(document).bytes
    }
}

extension JSON {
    /// The document with another type in front.
    package func retyped(as resource: Resource) -> JSON {
        var members = JSONObject.Builder()
        _ = members.append("apiVersion", .string(resource.apiVersion))
        _ = members.append("kind", .string(resource.kind))
        _ = members.append("metadata", self["metadata"] ?? [:])
        for (name, value) in object ?? JSONObject()
        where name != "apiVersion" && name != "kind" && name != "metadata" {
            _ = members.append(name, value)
        }
        return .object(members.object)
    }

    /// Moves members to other names; what is not named stays.
    func renamed(_ names: [(from: String, to: String)]) -> JSON {
        var members: [(String, JSON)] = []
        for (name, value) in object ?? JSONObject() {
            members.append((names.first { $0.from == name }?.to ?? name, value))
        }
        return .object(JSONObject(members))
    }
}
