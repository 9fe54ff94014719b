// In a file of its own: `fuzz-coverage` compiles the type without most of the decoders.
extension FuzzDecoder {
    /// Every decoder, in the order in which they run.
    package static let all = [
        gossip, sealed, raft, record, transaction, snapshot, calls, dns, json, patch, protobuf,
        text, pattern, expressions, requests, objects, wal, snapshotFile, yaml, frames, dnsStream,
        webSocket, claims, files, strangers, arp, wireMessage, dnsPacketCache, netlink,
        compressedLog, dnsInPlace, workerMessage,
    ]
}
