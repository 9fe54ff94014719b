package import JSON

/// What changed between two values, in the form in which Kubernetes shows it behind a refusal: a
/// unified diff of their JSON, with the names that fields have in Go. There every field has a line,
/// here those that are set.
///
///     @@ -4,5 +4,5 @@
///         "Name": "web"
///        }
///       ],
///     - "NodeName": "machine-1"
///     + "NodeName": "machine-2"
///      }
package struct Difference {
    private enum Side: String {
        case both = " "
        case old = "-"
        case new = "+"
    }

    private var lines: [(side: Side, text: String)] = []

    /// Equal lines around a change.
    private static let contextCount = 3

    package static func text(from old: JSON, to new: JSON, _ type: ObjectSchema) -> String {
        var difference = Difference()
        difference.compare(old, new, .object(type), Place())
        return difference.hunks
    }

    // MARK: Lines

    /// Where a value stands: how deep, under which name, and what follows it.
    private struct Place {
        var depth = 0
        var label = ""
        var end = ""

        func inner(_ label: String, isLast: Bool) -> Place {
            Place(depth: depth + 1, label: label, end: isLast ? "" : ",")
        }
    }

    private mutating func add(_ side: Side, _ text: String, _ place: Place) {
        lines.append((side, String(repeating: " ", count: place.depth) + text))
    }

    private mutating func compare(_ old: JSON?, _ new: JSON?, _ schema: Schema, _ place: Place) {
        switch (old, new) {
        case (let old?, let new?) where old == new: write(old, .both, schema, place)
        case (.object(let before)?, .object(let after)?):
            add(.both, place.label + "{", place)
            let names = Set(before.names + after.names).sorted()
            for name in names {
                compare(
                    before[name], after[name], schema.member(name),
                    place.inner(schema.label(name), isLast: name == names.last))
            }
            add(.both, "}" + place.end, place)
        case (.array(let before)?, .array(let after)?):
            add(.both, place.label + "[", place)
            let count = max(before.count, after.count)
            for index in 0..<count {
                compare(
                    index < before.count ? before[index] : nil,
                    index < after.count ? after[index] : nil, schema.item,
                    place.inner("", isLast: index == count - 1))
            }
            add(.both, "]" + place.end, place)
        default:
            if let old { write(old, .old, schema, place) }
            if let new { write(new, .new, schema, place) }
        }
    }

    private mutating func write(_ value: JSON, _ side: Side, _ schema: Schema, _ place: Place) {
        switch value {
        case .object(let members) where !members.isEmpty:
            add(side, place.label + "{", place)
            let names = members.names.sorted()
            for name in names {
                write(
                    members[name] ?? .null, side, schema.member(name),
                    place.inner(schema.label(name), isLast: name == names.last))
            }
            add(side, "}" + place.end, place)
        case .array(let elements) where !elements.isEmpty:
            add(side, place.label + "[", place)
            for (index, element) in elements.enumerated() {
                write(
                    element, side, schema.item,
                    place.inner("", isLast: index == elements.count - 1))
            }
            add(side, "]" + place.end, place)
        default: add(side, place.label + value.text + place.end, place)
        }
    }

    // MARK: Hunks

    /// The changes with what surrounds them; those that are near each other are shown together.
    private var hunks: String {
        var ranges: [Range<Int>] = []
        for (index, line) in lines.enumerated() where line.side != .both {
            let start = max(0, index - Self.contextCount)
            let end = min(lines.count, index + Self.contextCount + 1)
            if let last = ranges.last, start <= last.upperBound {
                ranges[ranges.count - 1] = last.lowerBound..<end
            } else {
                ranges.append(start..<end)
            }
        }
        var (text, seen, before, after) = ("", 0, 0, 0)
        for range in ranges {
            let skipped = lines[seen..<range.lowerBound].count
            let shown = lines[range]
            let (old, new) = (
                shown.count { $0.side != .new }, shown.count { $0.side != .old }
            )
            (before, after) = (before + skipped, after + skipped)
            text += "@@ -\(Self.numbers(before, old)) +\(Self.numbers(after, new)) @@\n"
            text += Self.text(of: shown)
            (seen, before, after) = (range.upperBound, before + old, after + new)
        }
        return text
    }

    /// Of neighbouring changes all old lines come first.
    private static func text(of lines: ArraySlice<(side: Side, text: String)>) -> String {
        var (text, added) = ("", "")
        for line in lines {
            if line.side == .both {
                text += added
                added = ""
            }
            let whole = "\(line.side.rawValue)\(line.text)\n"
            if line.side == .new { added += whole } else { text += whole }
        }
        return text + added
    }

    /// The first line, and how many there are, as `diff -u` writes them.
    private static func numbers(_ skipped: Int, _ count: Int) -> String {
        count == 1 ? "\(skipped + 1)" : "\(count == 0 ? skipped : skipped + 1),\(count)"
    }
}

extension Schema {
    fileprivate func member(_ name: String) -> Schema {
        guard case .object(let type) = self else { return .any(.value) }
        return type.field(name)?.schema ?? .any(.value)
    }

    fileprivate var item: Schema {
        if case .list(let element, _) = self { element } else { .any(.value) }
    }

    /// The name of a field as Go spells it; the key of a map as it is.
    fileprivate func label(_ name: String) -> String {
        if case .object = self { "\"\(name.nameInGo)\": " } else { "\(JSON.string(name).text): " }
    }
}

extension String {
    fileprivate var nameInGo: String {
        let word = prefix { $0.isLowercase }
        let first = Self.acronyms.contains(word) ? word.uppercased() : word.capitalizedFirst
        return first + dropFirst(word.count)
    }

    private static let acronyms: Set<Substring> = [
        "api", "csi", "dns", "fc", "fs", "grpc", "http", "ip", "iscsi", "nfs", "os", "rbd", "se",
        "tcp", "tty",
    ]
}

extension Substring {
    fileprivate var capitalizedFirst: String { prefix(1).uppercased() + dropFirst() }
}
