package import Base

/// One question to a webhook: an HTTPS POST whose answer is a ``WebhookAnswer``.
package struct WebhookCall: Sendable, Equatable {
    /// Names the call; the answer repeats it.
    package var uid: String
    package var host: String
    package var port: Int
    /// Whose certificate the server must show.
    package var serverName: String
    /// Who signs that certificate, in PEM; empty for those whom the machine trusts.
    package var authorities: String
    /// Path and query.
    package var path: String
    package var timeout: Span
    /// An AdmissionReview or a ConversionReview as JSON.
    package var body: [UInt8]

    package init(
        uid: String, host: String, port: Int, serverName: String, authorities: String,
        path: String, timeout: Span, body: [UInt8]
    ) {
        self.uid = uid
        self.host = host
        self.port = port
        self.serverName = serverName
        self.authorities = authorities
        self.path = path
        self.timeout = timeout
        self.body = body
    }
}

/// What came of a ``WebhookCall``.
package enum WebhookAnswer: Sendable, Equatable {
    case answered(code: Int, body: [UInt8])
    /// There was no answer; why, in words.
    case failed(String)
}

/// Why a webhook's answer is none. Its `failurePolicy` says what follows from it.
package struct WebhookFault: Error, Equatable {
    package var words: String

    package init(_ words: String) { self.words = words }
}
