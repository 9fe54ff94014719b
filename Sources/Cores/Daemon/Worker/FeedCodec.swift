package import Base
import Gossip
import Identity
import JSON
import Kubelet
import Objects
import Store
package import Wire

/// The frames between workers and servers: ``PeerFrame/feedKind``, a byte for the message, and its
/// fields. Numbers are varints. The messages 0 and 1 are those of ``LeaseCodec``.
package enum FeedCodec {
    private static let limits: StoreLimits = StoreLimits()
    /// The resources that a kubelet writes, by their number on the wire. No other can be named.
    private static let resources: [Resource] = [
        .nodes, .pods, .events, .persistentVolumeClaims, .persistentVolumes, .csiNodes,
    ]

    // MARK: From workers

    package static func encode(_ message: WorkerMessage) -> PeerFrame {
        var writer: ByteWriter = ByteWriter(capacity: 64)
        writer.writeByte(PeerFrame.feedKind)
        switch message {
        case .hello(let session): writer.write(2, session)
        case .held(let session, let documents):
            writer.write(3, session, UInt64(documents.count))
            for document in documents {
                writer.write(document.key)
                writer.writeInteger(document.digest)
            }
        case .poll(let session, let batches, let requests):
            writer.write(4, session, batches, requests)
        case .request(let session, let number, let request):
            writer.write(5, session, number)
            write(request, to: &writer)
        }
        return PeerFrame(.feed, writer.bytes)
    }

    package static func decodeWorkerMessage(_ frame: [UInt8]) throws(DecodeError) -> WorkerMessage {
        var reader: ByteReader = ByteReader(frame)
        let (kind, first): (UInt64, UInt64) = try head(&reader)
        let message: WorkerMessage
        switch kind {
        case 2: message = .hello(session: first)
        case 3:
            let documents: [HeldDocument] = try reader.readList { reader throws(DecodeError) in
                HeldDocument(key: try reader.readKey(limits), digest: try reader.readInteger())
            }
            message = .held(session: first, documents)
        case 4:
            let batches: UInt64 = try reader.readVarint()
            message = .poll(session: first, batches: batches, requests: try reader.readVarint())
        case 5:
            let number: UInt64 = try reader.readVarint()
            message = .request(session: first, number: number, try readRequest(&reader))
        default: throw DecodeError(expected: "a worker's message", offset: 1)
        }
        try reader.expectEnd()
        return message
    }

    private static func head(_ reader: inout ByteReader) throws(DecodeError) -> (UInt64, UInt64) {
        guard try reader.readByte() == PeerFrame.feedKind else {
            throw DecodeError(expected: "a frame of the feed", offset: 0)
        }
        return (try reader.readVarint(), try reader.readVarint())
    }

    private static func write(_ request: WorkerRequest, to writer: inout ByteWriter) {
        switch request {
        case .write(let change):
            writer.write(0)
            write(change, to: &writer)
        case .token(let token):
            writer.write(1)
            writer.write(token)
        case .barrier: writer.write(2)
        case .certify(let keys):
            writer.write(3, keys.serial)
            writer.writeString(keys.tlsPEM)
            writer.writeBytes(keys.gossip)
        case .acknowledge(let generation): writer.write(4, generation)
        case .leave: writer.write(5)
        case .review(let access):
            writer.write(20)
            writer.write(access)
        }
    }

    private static func readRequest(_ reader: inout ByteReader) throws(DecodeError) -> WorkerRequest
    {
        switch try reader.readVarint() {
        case 0: return .write(try readWrite(&reader))
        case 1: return .token(try reader.readTokenRequest())
        case 2: return .barrier
        case 3:
            let serial: UInt64 = try reader.readVarint()
            return .certify(
                WorkerRequest.PublicKeys(
                    tlsPEM: try reader.readString(atMost: 4_096),
                    gossip: try reader.readBytes(atMost: GossipCertificate.publicKeyBytes),
                    serial: serial))
        case 4: return .acknowledge(generation: try reader.readVarint())
        case 5: return .leave
        case 20: return .review(try reader.readKubeletAccess())
        default: throw DecodeError(expected: "a request", offset: reader.offset)
        }
    }

    /// Verb, resource, whether it is for the status, namespace, name, and a document.
    private static func write(_ change: ObjectWrite, to writer: inout ByteWriter) {
        let (verb, key, subresource, body): (UInt64, ObjectKey, String?, JSON) =
            switch change {
            case .create(let resource, let document):
                (0, ObjectKey(resource, name: ""), nil, document)
            case .update(let resource, let document, let part):
                (1, ObjectKey(resource, name: ""), part, document)
            case .patch(let key, let patch, let part): (2, key, part, patch)
            case .delete(let key, let uid, let grace, _):
                (3, key, nil, [uid.map(JSON.string) ?? .null, grace.map(JSON.integer) ?? .null])
            case .bind(let key, _, _): (4, key, nil, .null)
            }
        writer.write(verb, UInt64(resources.firstIndex(of: key.resource) ?? resources.count))
        writer.writeBool(subresource != nil)
        writer.writeString(key.namespace)
        writer.writeString(key.name)
        writer.writeBytes(body.bytes)
    }

    private static func readWrite(_ reader: inout ByteReader) throws(DecodeError) -> ObjectWrite {
        let verb: Int = try reader.readCount(atMost: 3)
        let resource: Resource = resources[try reader.readCount(atMost: resources.count - 1)]
        let subresource: String? = try reader.readBool() ? "status" : nil
        let key: ObjectKey = ObjectKey(
            resource, namespace: try reader.readName(), name: try reader.readName())
        let body: JSON = try reader.readJSON()
        switch verb {
        case 0: return .create(resource, body)
        case 1: return .update(resource, body, subresource: subresource)
        case 2: return .patch(key, body, subresource: subresource)
        default:
            return .delete(
                key, uid: body.array?.first?.string, gracePeriodSeconds: body.array?.last?.integer)
        }
    }

    // MARK: From servers

    package static func encode(_ message: ServerMessage) -> PeerFrame {
        var writer: ByteWriter = ByteWriter(capacity: 64)
        writer.writeByte(PeerFrame.feedKind)
        switch message {
        case .ready(let session): writer.write(2, session)
        case .reset(let session): writer.write(3, session)
        case .batch(let session, let number, let batch):
            writer.write(4, session, number, UInt64(batch.entries.count))
            for entry in batch.entries { writer.write(entry) }
            writer.writeCount(batch.responses.count)
            for response in batch.responses { write(response, to: &writer) }
            writer.writeBool(batch.position != nil)
            if let position = batch.position {
                writer.write(position.revision.number, position.index)
            }
        }
        return PeerFrame(.feed, writer.bytes)
    }

    package static func decodeServerMessage(_ frame: [UInt8]) throws(DecodeError) -> ServerMessage {
        var reader: ByteReader = ByteReader(frame)
        let (kind, first): (UInt64, UInt64) = try head(&reader)
        let message: ServerMessage
        switch kind {
        case 2: message = .ready(session: first)
        case 3: message = .reset(session: first)
        case 4:
            let number: UInt64 = try reader.readVarint()
            var batch: FeedBatch = FeedBatch()
            batch.entries = try reader.readList { reader throws(DecodeError) in
                try reader.readFeedEntry()
            }
            batch.responses = try reader.readList(readResponse)
            if try reader.readBool() {
                batch.position = FeedBatch.Position(
                    revision: Revision(try reader.readVarint()), index: try reader.readVarint())
            }
            message = .batch(session: first, number: number, batch)
        default: throw DecodeError(expected: "a server's message", offset: 1)
        }
        try reader.expectEnd()
        return message
    }

    private static func write(_ response: FeedBatch.Response, to writer: inout ByteWriter) {
        writer.write(response.number)
        switch response.result {
        case .success(.done): writer.write(0)
        case .success(.object(let object)):
            writer.write(1)
            writer.writeBytes(object.bytes)
        case .success(.token(let token)):
            writer.write(2)
            writer.write(token)
        case .success(.certificates(let tls, let gossip)):
            writer.write(3)
            writer.writeString(tls)
            writer.writeBytes(gossip.encoded)
        case .failure(let error):
            writer.write(4)
            for text in [error.reason.rawValue, error.message] { writer.writeString(text) }
        }
    }

    private static func readResponse(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> FeedBatch.Response {
        let number: UInt64 = try reader.readVarint()
        let result: WorkerResult
        switch try reader.readCount(atMost: 4) {
        case 0: result = .success(.done)
        case 1: result = .success(.object(try reader.readJSON()))
        case 2: result = .success(.token(try reader.readToken()))
        case 3:
            let tls: String = try reader.readString(atMost: .max)
            let gossip: GossipCertificate = try GossipCertificate(
                decoding: try reader.readBytes(atMost: .max))
            result = .success(.certificates(tlsPEM: tls, gossip: gossip))
        default:
            let reason: StatusError.Reason? = StatusError.Reason(rawValue: try reader.readName())
            result = .failure(StatusError(reason ?? .unknown, try reader.readString(atMost: .max)))
        }
        return FeedBatch.Response(number: number, result: result)
    }
}
