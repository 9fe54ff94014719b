package import APIServer
import NIOCore
package import Objects

/// Answers in the words of the Kubernetes API.
extension HTTPExchange {
    package static let cacheControl = ("Cache-Control", "no-cache, private")

    package func respond(_ response: APIResponse) {
        guard !beginLongList(response) else { return }
        let response: APIResponse = prefersProtobuf ? response.inProtobuf : response
        respond(code: response.code, headers: Self.headers(of: response), body: response.sentBody)
    }

    /// Compresses on the caller's thread, not on the connection's, which others share.
    ///
    /// - Parameter onTaken: called when the connection has taken the answer.
    package func respond(
        encodingHere response: APIResponse, onTaken: @escaping @Sendable () -> Void
    ) {
        guard !beginLongList(response) else { return onTaken() }
        let response: APIResponse = prefersProtobuf ? response.inProtobuf : response
        let answer = encode(
            code: response.code, headers: Self.headers(of: response), body: response.sentBody)
        channel.eventLoop.execute { [self] in
            send(answer)
            onTaken()
        }
    }

    /// False for any other response.
    private func beginLongList(_ response: APIResponse) -> Bool {
        guard response.writtenBytes == 0,
            let pieces = ListPieces(
                response, prefersProtobuf: prefersProtobuf, isIndented: isReadByPerson)
        else { return false }
        var response: APIResponse = response
        response.contentType = pieces.contentType
        ListSender.send(pieces, code: response.code, headers: Self.headers(of: response), to: self)
        return true
    }

    private static func headers(of response: APIResponse) -> [(String, String)] {
        var headers = [("content-type", response.contentType)]
        // Clients keep no answer without asking again, unless it says otherwise.
        if !response.headers.contains(where: { $0.name == cacheControl.0 }) {
            headers.append(cacheControl)
        }
        headers += response.headers.map { ($0.name, $0.value) }
        return headers
    }

    package func refuse(_ error: StatusError) { respond(.status(error)) }

    /// There will be no answer, or not the rest of it, and then the connection ends.
    package func fail(_ message: String) {
        if hasBegun {
            channel.close(promise: nil)
        } else {
            refuse(StatusError(.internalError, message))
        }
    }
}
