import Base
import Expressions

/// Rules that clients write into definitions of resources.
extension FuzzDecoder {
    static let expressions = FuzzDecoder(
        "expressions", "rules of custom resources",
        isText: true,
        tokens: [
            "self", "oldSelf", ".all(x, ", ".exists(x, ", ".map(x, ", ".filter(x, ", "has(", "x",
            ".size()", " in ", " && ", " || ", " ? ", " : ", " == ", " + ", " * ", " / ", "[", "]",
            "{", "}", "(", ")", "'a'", "b'\\xff'", "1u", "1.5", "-1", "null", ".?", "[?",
            "self.list", "self.name", ".matches('a+')", ".replace('', 'a')", ".split('')",
            ".join('a')", ".format([", "'%.9f'", "duration('1h')", "timestamp(", "quantity(",
            "cel.bind(x, ", "lists.range(9)", ".flatten()", ".sort()", ".distinct()", "int(",
            "double(", "string(",
        ],
        seeds: {
            [
                "self.all(x, x.operator == 'In' ? x.values.size() != 0 : true)",
                "!has(oldSelf.name) || self.name == oldSelf.name && self.size <= 2 * oldSelf.size",
                "self.list.map(x, x * 2).filter(x, x > 2).sum() / self.list.size() in [4, 5u, 6.0]",
                "self.name.split('-').map(x, x.upperAscii()).join('_').replace('W', 'w') != ''",
                "timestamp(self.time).getFullYear() > 2000 && duration('90m') > duration('1h')",
                "quantity(self.limit).sub(quantity('1Ki')).isGreaterThan(quantity('1M'))",
                "cidr('10.0.0.0/8').containsIP('10.1.2.3') && ip('::1').family() == 6",
                "self.?limit.orValue('0') + '%d %s %.2f'.format([1, [2, {'a': 3}], 4.5])",
                "url('https://a.example:80/b?c=d').getQuery() == {'c': ['d']}",
                "semver('1.2.3-rc.1').compareTo(semver('v1.2', true)) < 0",
                "cel.bind(x, self.list + [9], x.exists_one(y, y == x.max())) // comment",
            ].map { Array($0.utf8) }
        },
        check: { bytes in
            guard let text = String(validating: bytes, as: UTF8.self),
                let expression = try? Expression(text, variables: ["self", "oldSelf"])
            else { return .refused }
            _ = try? Expression(
                text, variables: ["self", "oldSelf"], types: ["self": .any, "oldSelf": .map(.any)])
            do throws(ExpressionFault) {
                _ = try expression.evaluate(
                    ["self": document, "oldSelf": document], budget: 100_000)
            } catch {
                guard error.kind != .refused else { return .broken("refused when evaluated") }
            }
            return .accepted
        })

    private static let document: ExpressionValue = [
        "name": "web-1", "size": 3, "list": [1, 2, 3, 9], "limit": "1.5Gi",
        "time": "2026-11-21T07:13:26Z",
    ]
}
