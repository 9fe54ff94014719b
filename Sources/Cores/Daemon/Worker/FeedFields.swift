import APIServer
import Base
import JSON
import Kubelet
import Objects
import Store

// The fields that ``FeedCodec`` and ``SavedView`` share.

extension ByteWriter {
    mutating func write(_ numbers: UInt64...) { for number in numbers { writeVarint(number) } }

    mutating func write(_ entry: FeedBatch.Entry) {
        write(entry.key)
        writeBool(entry.document != nil)
        guard let document = entry.document else { return }
        write(document.createRevision.number, document.modRevision.number)
        writeBytes(document.bytes)
    }

    mutating func write(_ request: TokenRequest) {
        for text in [request.namespace, request.serviceAccount, request.audience] {
            writeString(text)
        }
        writeInteger(request.expirationSeconds)
        for text in [request.podName, request.podUID] { writeString(text) }
    }

    mutating func write(_ access: KubeletAccess) {
        writeString(access.subresource)
        switch access.client {
        case .token(let token):
            writeBool(true)
            writeString(token)
        case .certificate(let user, let groups):
            writeBool(false)
            writeString(user)
            writeCount(groups.count)
            for group in groups { writeString(group) }
        }
    }

    mutating func write(_ token: ServiceAccountToken) {
        writeString(token.text)
        writeInteger(token.expiresAt.seconds)
    }
}

extension ByteReader {
    /// Each element takes a byte at least, so a count cannot ask for more than the frame has.
    mutating func readList<Element>(
        _ read: (inout ByteReader) throws(DecodeError) -> Element
    ) throws(DecodeError) -> [Element] {
        var list: [Element] = []
        for _ in 0..<(try readCount(atMost: remaining)) { list.append(try read(&self)) }
        return list
    }

    mutating func readName() throws(DecodeError) -> String {
        try readString(atMost: StoreLimits().keyPartBytesMax)
    }

    mutating func readJSON() throws(DecodeError) -> JSON {
        let start: Int = offset
        let bytes: [UInt8] = try readBytes(atMost: 2 * StoreLimits().documentBytesMax)
        guard let json = try? JSON(parsing: bytes) else {
            throw DecodeError(expected: "JSON", offset: start)
        }
        return json
    }

    mutating func readFeedEntry() throws(DecodeError) -> FeedBatch.Entry {
        let key: Key = try readKey(StoreLimits())
        guard try readBool() else { return FeedBatch.Entry(key: key, document: nil) }
        let (created, modified): (UInt64, UInt64) = (try readVarint(), try readVarint())
        let document: Document = Document(
            bytes: try readBytes(atMost: .max), createRevision: Revision(created),
            modRevision: Revision(modified))
        return FeedBatch.Entry(key: key, document: document)
    }

    mutating func readTokenRequest() throws(DecodeError) -> TokenRequest {
        TokenRequest(
            namespace: try readName(), serviceAccount: try readName(),
            audience: try readString(atMost: StoreLimits().documentBytesMax),
            expirationSeconds: try readInteger(), podName: try readName(), podUID: try readName())
    }

    mutating func readKubeletAccess() throws(DecodeError) -> KubeletAccess {
        // ``WorkerGate`` sends no more, and a longer list of groups would be costly to authorize.
        guard remaining <= WorkerGate.accessBytesMax else {
            throw DecodeError(expected: "shorter credentials", offset: offset)
        }
        let (subresource, isToken): (String, Bool) = (try readName(), try readBool())
        let text: String = try readString(atMost: .max)
        if isToken { return KubeletAccess(.token(text), subresource: subresource) }
        let groups: [String] = try readList { reader throws(DecodeError) in
            try reader.readString(atMost: .max)
        }
        return KubeletAccess(.certificate(user: text, groups: groups), subresource: subresource)
    }

    mutating func readToken() throws(DecodeError) -> ServiceAccountToken {
        ServiceAccountToken(
            text: try readString(atMost: .max), expiresAt: WallTime(seconds: try readInteger()))
    }
}
