import ClusterSetup
import ContainerRuntime
import NIOCore

/// What the shell reads of those who have proved nothing.
extension FuzzDecoder {
    static let strangers = FuzzDecoder(
        "strangers", "join requests, probe responses", isText: true,
        tokens: [
            "\r\n", "\n", "HTTP/1.1 100\r\n\r\n", "Content-Length: ", "Location: /", "0\r\n",
            "Transfer-Encoding: chunked\r\n", "ffffffffffffffff", ";", #""vaultKey":"#,
        ],
        seeds: {
            [
                #"{"name":"machine-2","address":"10.0.0.2","tokenID":"abcdef","tokenSecret":"0","#
                    + #""publicKeyPEM":"-","meshPublicKey":[1,2],"vaultKey":[255]}"#,
                "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok",
                "HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n2;a=b\r\nok\r\n0\r\n\r\n",
                "HTTP/1.0 302 Found\nLocation: /elsewhere\n\nuntil the end",
            ].map { Array($0.utf8) }
        },
        check: { bytes in
            if JoinRequest(reading: bytes) != nil { return .accepted }
            let whole = probeAnswer(in: [ByteBuffer(bytes: bytes)])
            guard whole?.body.count ?? 0 <= probeBodyBytesMax else {
                return .broken("more than the limit is kept")
            }
            let pieces = bytes.prefix(512).map { ByteBuffer(integer: $0) }
            guard bytes.count > 512 || probeAnswer(in: pieces) == whole else {
                return .broken("an answer depends on how its bytes arrive")
            }
            return whole == nil ? .refused : .accepted
        })

    private static let probeBodyBytesMax = 16

    /// Nil when it is malformed, or not complete when the connection ends.
    private static func probeAnswer(in pieces: [ByteBuffer]) -> HTTPAnswerReader.Answer? {
        var reader = HTTPAnswerReader(bodyBytesMax: probeBodyBytesMax)
        for piece in pieces {
            guard (try? reader.read(piece)) != nil else { return nil }
        }
        reader.readEnd()
        return reader.isComplete ? reader.answer : nil
    }
}
