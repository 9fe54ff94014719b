import Base

/// The operators and functions of Kubernetes 1.36 (`apiserver/pkg/cel/environment/base.go`), named
/// as in ``Library``. That implements a few more, which stored expressions may still call.
struct Declarations: Sendable {
    static let standard: Declarations = Declarations()
    /// For expressions that make messages, as those of mutations do.
    static let withPatches: Declarations = {
        var declarations: Declarations = standard
        declarations.add("jsonpatch.escapeKey", [.string], .string)
        return declarations
    }()

    private(set) var overloads: [String: [Signature]] = [:]
    private let a: ExpressionType = ExpressionType("A", variable: 0)
    private let b: ExpressionType = ExpressionType("B", variable: 1)
    private let numbers: [ExpressionType] = [.int, .uint, .double]
    private let ordered: [ExpressionType] = [
        .bool, .int, .uint, .double, .string, .bytes, .timestamp, .duration,
    ]

    private init() {
        addOperators()
        addConversions()
        addStrings()
        addLists()
        addOptionals()
        addNetworks()
        addAmounts()
        addAuthorizer()
    }

    /// - Parameter names: the functions that have this overload, with spaces between them.
    private mutating func add(
        _ names: String, _ parameters: [ExpressionType], _ result: ExpressionType
    ) {
        for name in names.splitBytes(separator: " ") {
            overloads[String(name), default: []].append(
                Signature(parameters: parameters, result: result))
        }
    }

    private mutating func addOperators() {
        add("_?_:_", [.bool, a, a], a)
        add("!_", [.bool], .bool)
        add("-_", [.double], .double)
        add("-_", [.int], .int)
        add("_==_ _!=_", [a, a], .bool)
        for type in ordered {
            for other in numbers.contains(type) ? numbers : [type] {
                add("_<_ _<=_ _>_ _>=_", [type, other], .bool)
            }
        }
        for type in numbers { add("_+_ _-_ _*_ _/_", [type, type], type) }
        for type: ExpressionType in [.int, .uint] { add("_%_", [type, type], type) }
        for type: ExpressionType in [.string, .bytes, .list(a)] { add("_+_", [type, type], type) }
        add("_+_ _-_", [.duration, .duration], .duration)
        add("_+_ _-_", [.timestamp, .duration], .timestamp)
        add("_+_", [.duration, .timestamp], .timestamp)
        add("_-_", [.timestamp, .timestamp], .duration)
        add("_[_]", [.list(a), .int], a)
        add("_[_]", [.map(b, by: a), a], b)
        add("@in", [a, .list(a)], .bool)
        add("@in", [a, .map(b, by: a)], .bool)
    }

    private mutating func addConversions() {
        add("dyn", [a], .any)
        add("type", [a], ExpressionType("type", [a]))
        for type: ExpressionType in [.string, .bytes, .list(a), .map(b, by: a)] {
            add("size .size", [type], .int)
        }
        for type in ordered {
            add("string", [type], .string)
            if type != .string { add(type.name, [.string], type) }
            for source in numbers.contains(type) ? numbers : [type] {
                add(type.name, [source], type)
            }
        }
        for type: ExpressionType in [.timestamp, .duration] {
            add("int", [type], .int)
            add(type.name, [.int], type)
        }
        let clock: String = ".getHours .getMinutes .getSeconds .getMilliseconds"
        add(clock, [.duration], .int)
        for names in [
            clock, ".getFullYear .getMonth .getDate .getDayOfMonth .getDayOfWeek .getDayOfYear",
        ] {
            add(names, [.timestamp], .int)
            add(names, [.timestamp, .string], .int)
        }
    }

    private mutating func addStrings() {
        add(".contains .startsWith .endsWith .matches matches", [.string, .string], .bool)
        add(".lowerAscii .upperAscii .trim strings.quote", [.string], .string)
        add(".charAt .substring", [.string, .int], .string)
        add(".substring", [.string, .int, .int], .string)
        add(".indexOf .lastIndexOf", [.string, .string], .int)
        add(".indexOf .lastIndexOf", [.string, .string, .int], .int)
        add(".replace", [.string, .string, .string], .string)
        add(".replace", [.string, .string, .string, .int], .string)
        add(".find", [.string, .string], .string)
        add(".split .findAll", [.string, .string], .list(.string))
        add(".split .findAll", [.string, .string, .int], .list(.string))
        add(".join", [.list(.string)], .string)
        add(".join", [.list(.string), .string], .string)
        add(".format", [.string, .list(.any)], .string)
        let format: ExpressionType = ExpressionType("kubernetes.NamedFormat")
        for name in NamedFormat.allCases { add("format.\(name.rawValue)", [], format) }
        add("format.named", [.string], .optional(format))
        add(".validate", [format, .string], .optional(.list(.string)))
    }

    private mutating func addLists() {
        for type in numbers + [.bool, .duration, .timestamp, .string, .bytes] {
            add(".isSorted", [.list(type)], .bool)
            add(".min .max", [.list(type)], type)
            add(".sort", [.list(type)], .list(type))
            add(".@sortByAssociatedKeys", [.list(a), .list(type)], .list(a))
        }
        for type in numbers + [.duration] { add(".sum", [.list(type)], type) }
        add(".indexOf .lastIndexOf", [.list(a), a], .int)
        add(".reverse .distinct", [.list(a)], .list(a))
        add(".slice", [.list(a), .int, .int], .list(a))
        add(".flatten", [.list(.list(a))], .list(a))
        add(".flatten", [.list(.any), .int], .list(.any))
        add("lists.range", [.int], .list(.int))
        add("sets.contains sets.equivalent sets.intersects", [.list(a), .list(a)], .bool)
        add("cel.@mapInsert", [.map(b, by: a)], .map(b, by: a))
    }

    private mutating func addOptionals() {
        add("optional.none", [], .optional(a))
        add("optional.of optional.ofNonZeroValue", [a], .optional(a))
        add(".hasValue", [.optional(a)], .bool)
        add(".value", [.optional(a)], a)
        add(".or", [.optional(a), .optional(a)], .optional(a))
        add(".orValue", [.optional(a), a], a)
        add(".first .last", [.list(a)], .optional(a))
        add("optional.unwrap .unwrapOpt", [.list(.optional(a))], .list(a))
        add("_[?_]", [.list(a), .int], .optional(a))
        add("_[?_] _[_]", [.optional(.list(a)), .int], .optional(a))
        add("_[?_]", [.map(b, by: a), a], .optional(b))
        add("_[?_] _[_]", [.optional(.map(b, by: a)), a], .optional(b))
    }

    private mutating func addNetworks() {
        let ip: ExpressionType = ExpressionType("net.IP")
        let cidr: ExpressionType = ExpressionType("net.CIDR")
        let url: ExpressionType = ExpressionType("kubernetes.URL")
        add("isIP isCIDR isURL ip.isCanonical", [.string], .bool)
        add("ip", [.string], ip)
        add(".family", [ip], .int)
        add(".isUnspecified .isLoopback .isGlobalUnicast", [ip], .bool)
        add(".isLinkLocalMulticast .isLinkLocalUnicast", [ip], .bool)
        add("cidr", [.string], cidr)
        add(".ip", [cidr], ip)
        add(".masked", [cidr], cidr)
        add(".prefixLength", [cidr], .int)
        add(".containsIP .containsCIDR", [cidr, .string], .bool)
        add(".containsIP", [cidr, ip], .bool)
        add(".containsCIDR", [cidr, cidr], .bool)
        for type in [ip, cidr] { add("string", [type], .string) }
        add("url", [.string], url)
        add(".getScheme .getHost .getHostname .getPort .getEscapedPath", [url], .string)
        add(".getQuery", [url], .map(.list(.string)))
    }

    private mutating func addAmounts() {
        let quantity: ExpressionType = ExpressionType("kubernetes.Quantity")
        let version: ExpressionType = ExpressionType("kubernetes.Semver")
        add("isQuantity isSemver", [.string], .bool)
        add("quantity", [.string], quantity)
        add("sign .asInteger", [quantity], .int)
        add(".isInteger", [quantity], .bool)
        add(".asApproximateFloat", [quantity], .double)
        add(".add .sub", [quantity, quantity], quantity)
        add(".add .sub", [quantity, .int], quantity)
        add("isSemver", [.string, .bool], .bool)
        add("semver", [.string], version)
        add("semver", [.string, .bool], version)
        add(".major .minor .patch", [version], .int)
        for type in [quantity, version] {
            add(".isGreaterThan .isLessThan", [type, type], .bool)
            add(".compareTo", [type, type], .int)
        }
    }

    private mutating func addAuthorizer() {
        let authorizer: ExpressionType = .authorizer
        let path: ExpressionType = ExpressionType("kubernetes.authorization.PathCheck")
        let group: ExpressionType = ExpressionType("kubernetes.authorization.GroupCheck")
        let resource: ExpressionType = ExpressionType("kubernetes.authorization.ResourceCheck")
        let decision: ExpressionType = ExpressionType("kubernetes.authorization.Decision")
        add(".serviceAccount", [authorizer, .string, .string], authorizer)
        add(".path", [authorizer, .string], path)
        add(".group", [authorizer, .string], group)
        add(".resource", [group, .string], resource)
        add(".subresource .namespace .name", [resource, .string], resource)
        add(".fieldSelector .labelSelector", [resource, .string], resource)
        for type in [path, resource] { add(".check", [type, .string], decision) }
        add(".allowed .errored", [decision], .bool)
        add(".reason .error", [decision], .string)
    }
}
