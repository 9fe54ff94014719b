extension Sequence<UInt8> {
    /// As digests and fingerprints are written.
    package var hexadecimal: String {
        map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}
