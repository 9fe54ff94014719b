package import Base

/// An HTTP GET for a probe or a hook (`v1.HTTPGetAction`). Redirects to the same host are
/// followed, at most ten; certificates are not verified.
package struct HTTPAction: Sendable, Equatable {
    /// `http` or `https`.
    package var scheme: String
    package var host: String
    package var port: UInt16
    /// With the query, starting with `/`.
    package var path: String
    package var headers: [HTTPHeader]
    package var timeout: Span

    package init(
        scheme: String, host: String, port: UInt16, path: String, headers: [HTTPHeader],
        timeout: Span
    ) {
        self.scheme = scheme
        self.host = host
        self.port = port
        self.path = path
        self.headers = headers
        self.timeout = timeout
    }
}

package struct HTTPHeader: Sendable, Equatable {
    package var name: String
    package var value: String

    package init(name: String, value: String) {
        self.name = name
        self.value = value
    }
}
