import APISchema
import Base
import JSON

/// Puts values into documents that their schemas allow and nobody expects.
struct ExtremeValues {
    var random: Random

    private static let integers: [Int64] = [
        1, 0, -1, 2, 86_400, 2_147_483_647, -2_147_483_648, 1_000_000_000_000, .max, .min,
    ]
    private static let quantities = [
        "1", "0", "100m", "1n", "-1", "8Ei", "9223372036854775807", "-9223372036854775808",
        "9223372036854775807Ei", "1e18", "1e-9",
    ]
    private static let counts: [JSON] = [
        "25%", "0%", "100%", "2147483647%", "http", 1, 0, -1, 80, 2_147_483_647, -2_147_483_648,
    ]
    private static let times = [
        "2026-11-21T06:25:00Z", "1970-01-01T00:00:00Z", "0001-01-01T00:00:00Z",
        "9999-12-31T23:59:59Z", "2026-11-21T06:25:00.999999+23:59",
    ]
    private static let texts = [
        "web", "main", "default", "machine-1", "busybox", "True", "False", "10.96.0.10", "::1",
        "", "0", "-1", "9223372036854775807", "-9223372036854775808", "18446744073709551616",
        "2147483647%", "1e308", "* * * * *", "0 0 31 2 *", "0 0 29 2 1", "Pacific/Kiritimati",
        "9999-12-31T23:59:59Z", "/", "../..", "$(A)", "é\u{301}\u{1F600}", "0-2147483647",
        "a\u{600}/../b", "a/../\u{301}b", "..\0", "a\0b", "a\r\nb", "\u{212A}", "e\u{301}",
        String(repeating: "a", count: 63), String(repeating: "a.", count: 5_000),
    ]
    /// Names that controllers and the kubelet look for in labels, annotations and amounts.
    private static let names = [
        "app", "cpu", "memory", "pods", "storage", "ephemeral-storage", "kubernetes.io/hostname",
        "deployment.kubernetes.io/revision", "deployment.kubernetes.io/revision-history",
        "deployment.kubernetes.io/desired-replicas", "deployment.kubernetes.io/max-replicas",
        "controller.kubernetes.io/pod-deletion-cost", "statefulset.kubernetes.io/pod-name",
        "batch.kubernetes.io/job-completion-index", "batch.kubernetes.io/job-index-failure-count",
        "batch.kubernetes.io/job-index-ignored-failure-count", "apps.kubernetes.io/pod-index",
        "batch.kubernetes.io/cronjob-scheduled-timestamp", "pv.kubernetes.io/bind-completed",
        "volume.kubernetes.io/selected-node", "kubernetes.io/config.mirror",
        "endpoints.kubernetes.io/over-capacity", "kubernetes.io/service-name",
    ]

    mutating func pick<Element>(_ elements: [Element]) -> Element {
        elements[random.below(elements.count)]
    }

    /// The value with a member somewhere in it that is extreme, gone, or there twice.
    mutating func change(_ value: JSON?, _ schema: Schema) -> JSON {
        switch schema {
        case .object(let type):
            guard !type.fields.isEmpty else { return [:] }
            var value = value ?? make(schema)
            let present = type.fields.filter { value[$0.name] != nil }
            let field = pick(present.isEmpty || random.chance(0.3) ? type.fields : present)
            let isGone = value[field.name] != nil && random.chance(0.05)
            value[field.name] = isGone ? nil : change(value[field.name], field.schema)
            return value
        case .list(let element, _): return .array(change(value?.array ?? [], element))
        case .map(let element, _):
            var value = value ?? [:]
            value[pick((value.object?.names ?? []) + Self.names)] = make(element)
            return value
        default: return make(schema)
        }
    }

    private mutating func change(_ elements: [JSON], _ schema: Schema) -> [JSON] {
        guard !elements.isEmpty else { return [make(schema)] }
        let place = random.below(elements.count)
        var elements = elements
        switch random.below(10) {
        case 0: elements.append(make(schema))
        case 1: elements.append(elements[place])
        case 2: elements = Array(repeating: elements[place], count: 20)
        case 3: elements.remove(at: place)
        default: elements[place] = change(elements[place], schema)
        }
        return elements
    }

    /// A new value, which has no more members than it must.
    mutating func make(_ schema: Schema) -> JSON {
        switch schema {
        case .object(let type):
            var value: JSON = [:]
            for field in type.fields where field.isRequired {
                value[field.name] = make(field.schema)
            }
            return value
        case .list(let element, _): return [make(element)]
        case .map(let element, _): return .object(JSONObject([(pick(Self.names), make(element))]))
        case .string: return .string(pick(Self.texts))
        case .choice(let words): return .string(words.isEmpty ? "" : pick(words))
        case .integer(let width, let bounds):
            var number = pick(Self.integers)
            if width == .int32 { number = Int64(Int32(clamping: number)) }
            guard let bounds, random.chance(0.95) else { return .integer(number) }
            return .integer(min(max(number, bounds.lowerBound), bounds.upperBound))
        case .boolean: return .bool(random.chance(0.5))
        case .number: return .number(pick([0.5, 1e308, -1e-308]))
        case .quantity: return .string(pick(Self.quantities))
        case .intOrString: return pick(Self.counts)
        case .bytes: return .string(pick(["", "AAAA"]))
        case .time: return .string(pick(Self.times))
        case .any, .userSchema: return [:]
        }
    }
}
