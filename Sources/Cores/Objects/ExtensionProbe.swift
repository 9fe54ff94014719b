/// A question to a server that extends the API: whether it serves a group version, and what it has
/// there; or whether a namespace is empty now, of which it deletes all that it keeps.
package struct ExtensionProbe: Sendable, Equatable {
    /// Name of the APIService.
    package var name: String
    package var served: RemoteGroupVersion
    /// Where the server may be; one that answers is enough.
    package var addresses: [ExtensionServer.Address]
    /// The namespace that is to be emptied.
    package var emptied: String?

    package init(
        name: String, served: RemoteGroupVersion, addresses: [ExtensionServer.Address],
        emptied: String? = nil
    ) {
        (self.name, self.served, self.addresses, self.emptied) = (name, served, addresses, emptied)
    }

    /// What answers of its own say does not make the question another one.
    package static func == (left: ExtensionProbe, right: ExtensionProbe) -> Bool {
        left.name == right.name && left.addresses == right.addresses
            && left.emptied == right.emptied && left.served.hasSameServer(as: right.served)
    }
}
