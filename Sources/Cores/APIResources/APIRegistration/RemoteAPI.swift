package import Objects

/// A group version that another server serves, and what that one has told of it.
package struct RemoteAPI: Sendable {
    package let served: RemoteGroupVersion
    /// Nil until the server was reached once.
    package let discovery: RemoteDiscovery?

    package init(served: RemoteGroupVersion, discovery: RemoteDiscovery?) {
        (self.served, self.discovery) = (served, discovery)
    }
}
