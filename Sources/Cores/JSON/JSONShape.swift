/// What the documents of a type look like, for a quick look at a ``JSONTape``. It is one table of
/// numbers, so that a walk over it counts no references.
///
/// A rule says what a value may be. Rules name each other by their places, so a type that is used
/// in many others, or in itself, is there once.
public struct JSONShape: Sendable {
    public enum Rule: Sendable {
        /// An object with no other members than these; none of them must be there. One that is
        /// `isFilled` is left out rather than empty, false or zero.
        case object([(name: String, rule: Int, isFilled: Bool)])
        case list(of: Int)
        case map(of: Int)
        case string, bool, int32, int64, number
        /// Anything but null.
        case any
        /// A string that somebody else must judge; the format is his.
        case text(format: UInt8)
        case int32OrString
    }

    private enum Kind: UInt8 {
        case object, list, map, string, bool, int32, int64, number, any, text
        case int32OrString
    }

    private struct Entry {
        var kind = Kind.any
        var format: UInt8 = 0
        /// Of an object how many slots it has, less one: a power of two less one.
        var mask: UInt32 = 0
        /// An object's first slot, or the rule of what a container holds.
        var first: UInt32 = 0
    }

    /// A member's name, at the place in its object's slots that its mark says, or behind it.
    private struct Slot {
        var mark: UInt32 = 0
        /// Counted from one; zero where the slot is free.
        var rule: UInt32 = 0
        var start: UInt32 = 0
        var length: UInt16 = 0
        var isFilled = false
    }

    private var entries: [Entry] = []
    private var slots: [Slot] = []
    private var names: [UInt8] = []

    public init() {}

    /// Makes room for a rule that is told later.
    public mutating func reserve() -> Int {
        entries.append(Entry())
        return entries.count - 1
    }

    public mutating func add(_ rule: Rule) -> Int {
        let place = reserve()
        set(place, rule)
        return place
    }

    public mutating func set(_ place: Int, _ rule: Rule) {
        entries[place] =
            switch rule {
            case .object(let members): object(members)
            case .list(let element): Entry(kind: .list, first: UInt32(element))
            case .map(let element): Entry(kind: .map, first: UInt32(element))
            case .string: Entry(kind: .string)
            case .bool: Entry(kind: .bool)
            case .int32: Entry(kind: .int32)
            case .int64: Entry(kind: .int64)
            case .number: Entry(kind: .number)
            case .any: Entry(kind: .any)
            case .text(let format): Entry(kind: .text, format: format)
            case .int32OrString: Entry(kind: .int32OrString)
            }
    }

    private mutating func object(
        _ members: [(name: String, rule: Int, isFilled: Bool)]
    ) -> Entry {
        var size = 4
        while size < members.count * 2 { size *= 2 }
        let first = slots.count
        slots += Array(repeating: Slot(), count: size)
        for (name, rule, isFilled) in members {
            let mark = JSONMarks.mark(of: name)
            var slot = Int(mark) & (size - 1)
            while slots[first + slot].rule != 0 { slot = (slot + 1) & (size - 1) }
            slots[first + slot] = Slot(
                mark: mark, rule: UInt32(rule + 1), start: UInt32(names.count),
                length: UInt16(name.utf8.count), isFilled: isFilled)
            names += Array(name.utf8)
        }
        return Entry(kind: .object, mask: UInt32(size - 1), first: UInt32(first))
    }
}

extension JSONShape {
    /// Whether a document has the shape that a rule says, and no member that is null.
    ///
    /// - Parameter isText: judges a string by a format.
    public func fits(
        _ tape: borrowing JSONTape, _ rule: Int, isText: (UInt8, String) -> Bool
    ) -> Bool {
        entries.withUnsafeBufferPointer { entries in
            slots.withUnsafeBufferPointer { slots in
                names.withUnsafeBufferPointer { names in
                    tape.bytes.withUnsafeBufferPointer { bytes in
                        var walk = Walk(
                            entries: entries, slots: slots, names: names, bytes: bytes,
                            texts: tape.texts, nodes: tape.nodes)
                        return walk.fits(entries[rule], isText)
                    }
                }
            }
        }
    }

    /// A look at one document; what it points at outlives it.
    private struct Walk {
        let entries: UnsafeBufferPointer<Entry>
        let slots: UnsafeBufferPointer<Slot>
        let names: UnsafeBufferPointer<UInt8>
        let bytes: UnsafeBufferPointer<UInt8>
        let texts: [String]
        let nodes: UnsafePointer<JSONTape.Node>
        var place = 0

        /// Most values are strings that may be any, and cost no call.
        @inline(__always)
        mutating func fits(_ entry: Entry, _ isText: (UInt8, String) -> Bool) -> Bool {
            guard entry.kind == .string else { return fitsOther(entry, isText) }
            place += 1
            return nodes[place - 1].kind == .string
        }

        private mutating func fitsOther(_ entry: Entry, _ isText: (UInt8, String) -> Bool) -> Bool {
            let node = nodes[place]
            place += 1
            switch (entry.kind, node.kind) {
            case (.object, .object):
                for _ in 0..<node.low {
                    guard let member = member(nodes[place], of: entry) else { return false }
                    place += 1
                    guard !member.isFilled || isFilled(nodes[place]),
                        fits(entries[Int(member.rule) - 1], isText)
                    else { return false }
                }
                return true
            case (.list, .array), (.map, .object):
                let element = entries[Int(entry.first)]
                for _ in 0..<node.low {
                    if entry.kind == .map { place += 1 }
                    guard fits(element, isText) else { return false }
                }
                return true
            case (.any, .array), (.any, .object):
                place = Int(node.high)
                return true
            case (.bool, .bool), (.int64, .integer), (.number, .integer), (.number, .number),
                (.int32OrString, .string), (.any, .string), (.any, .bool), (.any, .integer),
                (.any, .number):
                return true
            case (.int32, .integer), (.int32OrString, .integer):
                return Int32(exactly: Int64(bitPattern: node.payload)) != nil
            case (.text, .string):
                return isText(entry.format, JSONTape.string(node, bytes, texts))
            default:
                return false
            }
        }

        /// Whether a value is more than its type's zero.
        private func isFilled(_ node: JSONTape.Node) -> Bool {
            switch node.kind {
            case .string: node.isSpecial || node.low > 0
            case .array, .object: node.low > 0
            case .number: true
            case .null, .bool, .integer: node.payload != 0
            }
        }

        /// Nil when an object has no member of that name.
        private func member(_ name: JSONTape.Node, of object: Entry) -> Slot? {
            // A name that needs an escape is none of ours.
            guard !name.isSpecial else { return nil }
            let mask = Int(object.mask)
            var slot = Int(name.high) & mask
            // At least half of the slots are free, so a search ends.
            while true {
                let entry = slots[Int(object.first) + slot]
                guard entry.rule != 0 else { return nil }
                // One mark is no proof.
                if entry.mark == name.high, isName(name, entry) { return entry }
                slot = (slot + 1) & mask
            }
        }

        private func isName(_ name: JSONTape.Node, _ slot: Slot) -> Bool {
            let known = names[Int(slot.start)..<Int(slot.start) + Int(slot.length)]
            return PlainText.isSame(name.text(in: bytes), UnsafeBufferPointer(rebasing: known))
        }
    }
}
