extension Collection<UInt8> {
    /// Without the mark that some editors put before UTF-8. Foundation's decoders drop it too, but
    /// reject a text with any invalid byte, such as one in a Latin-1 comment.
    public var withoutByteOrderMark: SubSequence {
        dropFirst(starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
    }
}
