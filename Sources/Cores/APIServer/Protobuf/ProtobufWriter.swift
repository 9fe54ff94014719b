/// Writes the fields of protobuf messages, each in its place.
struct ProtobufWriter: ~Copyable {
    private var base: UnsafeMutablePointer<UInt8>
    private var capacity: Int
    private(set) var count: Int = 0

    init(capacity: Int) {
        self.capacity = capacity + 64
        base = .allocate(capacity: self.capacity)
    }

    deinit { base.deallocate() }

    var bytes: [UInt8] { Array(UnsafeBufferPointer(start: base, count: count)) }

    mutating func write(_ number: UInt32, integer: Int64) {
        append(varint: UInt64(number) << 3)
        append(varint: UInt64(bitPattern: integer))
    }

    mutating func write(_ number: UInt32, double: Double) {
        append(varint: UInt64(number) << 3 | 1)
        append((0..<8).map { UInt8(truncatingIfNeeded: double.bitPattern >> (8 * $0)) })
    }

    mutating func write(_ number: UInt32, bytes: UnsafeBufferPointer<UInt8>) {
        announce(number, byteCount: bytes.count)
        append(bytes)
    }

    mutating func write(_ number: UInt32, bytes: [UInt8]) {
        bytes.withUnsafeBufferPointer { write(number, bytes: $0) }
    }

    mutating func write(_ number: UInt32, text: String) {
        var text: String = text
        text.withUTF8 { write(number, bytes: $0) }
    }

    /// Begins a field whose length is known.
    mutating func announce(_ number: UInt32, byteCount: Int) {
        append(varint: UInt64(number) << 3 | 2)
        append(varint: UInt64(byteCount))
    }

    /// Begins a message, and returns what to pass to ``end(_:)``.
    mutating func begin(_ number: UInt32) -> Int {
        announce(number, byteCount: 0)
        return count
    }

    /// Writes the message's length, and moves the message if that needs more than one byte.
    mutating func end(_ start: Int) {
        let length: Int = count - start
        guard length >= 0x80 else {
            base[start - 1] = UInt8(truncatingIfNeeded: length)
            return
        }
        let extra: Int = (Int.bitWidth - 1 - length.leadingZeroBitCount) / 7
        reserve(extra)
        (base + start + extra).update(from: base + start, count: length)
        count = start - 1
        put(varint: UInt64(length))
        count += length
    }

    mutating func append(_ bytes: [UInt8]) { bytes.withUnsafeBufferPointer { append($0) } }

    private mutating func append(_ bytes: UnsafeBufferPointer<UInt8>) {
        guard let source = bytes.baseAddress else { return }
        reserve(bytes.count)
        (base + count).initialize(from: source, count: bytes.count)
        count += bytes.count
    }

    @inline(__always)
    private mutating func append(varint: UInt64) {
        reserve(10)
        put(varint: varint)
    }

    @inline(__always)
    private mutating func put(varint: UInt64) {
        var rest: UInt64 = varint
        while rest >= 0x80 {
            base[count] = UInt8(truncatingIfNeeded: rest) | 0x80
            (count, rest) = (count &+ 1, rest >> 7)
        }
        base[count] = UInt8(truncatingIfNeeded: rest)
        count &+= 1
    }

    @inline(__always)
    private mutating func reserve(_ more: Int) {
        if count + more > capacity { grow(to: 2 * (count + more)) }
    }

    private mutating func grow(to size: Int) {
        let larger: UnsafeMutablePointer<UInt8> = .allocate(capacity: size)
        larger.initialize(from: base, count: count)
        base.deallocate()
        (base, capacity) = (larger, size)
    }
}
