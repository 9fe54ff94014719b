/// What came of an ``ExtensionProbe``.
package enum ExtensionAnswer: Sendable, Equatable {
    /// The server serves the group version; what it told of it, if that could be read.
    case served(RemoteDiscovery?)
    /// It does not, or nobody is there; why, in words.
    case refused(String)
}
