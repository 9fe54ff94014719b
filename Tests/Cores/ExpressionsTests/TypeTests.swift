import Expressions
import Testing

/// What is found of an expression whose variables have types, and what it asks about rights.
@Suite struct TypeTests {
    private struct Fields: ExpressionFields {
        func type(of field: String) -> ExpressionType? {
            switch field {
            case "count": .int
            case "name": .string
            case "share": .double
            case "parts": .list(.object(self))
            case "labels": .map(.string)
            case "rest": .any
            default: nil
            }
        }
    }

    private func fault(in source: String) -> String? {
        do throws(ExpressionFault) {
            _ = try Expression(source, variables: ["x", "y"], types: ["x": .object(Fields())])
            return nil
        } catch {
            return error.message
        }
    }

    @Test(arguments: [
        "x.count > 1", "x.count < 1.5", "x.count * 2 > x.count", "x.name + 'a' == x.labels.a",
        "x.rest > 1", "x.rest.what + 'a' == ''", "y.what > 1", "x.parts[0].count == 1",
        "x.parts.all(p, p.rest > '1')", "has(x.name) && x.?name.orValue('') != ''",
        "x.count in [1, 2]", "x.labels['a'] == 'b'", "duration('1h') > duration('1m')",
    ])
    func `an expression that may fit is good`(_ source: String) {
        #expect(fault(in: source) == nil)
    }

    @Test(arguments: [
        ("x.count > '1'", "1:9: found no matching overload for '_>_' applied to '(int, string)'"),
        ("'a' + x.count", "1:5: found no matching overload for '_+_' applied to '(string, int)'"),
        ("x.count + 1.5", "1:9: found no matching overload for '_+_' applied to '(int, double)'"),
        ("x.labels.a == 1", "1:12: found no matching overload for '_==_'"),
        ("x.parts.all(p, p.what > '1')", "1:17: undefined field 'what'"),
        ("x.what == 1", "1:2: undefined field 'what'"),
        ("x.parts[0].what == 1", "1:11: undefined field 'what'"),
    ])
    func `an expression that cannot fit is refused`(_ source: String, _ words: String) {
        #expect(fault(in: source)?.hasPrefix("ERROR: <input>:" + words) == true)
    }

    @Test func `an expression tells which fields of variables it names`() throws {
        let expression = try Expression("has(x.a) && x.?b == y.c.d", variables: ["x", "y", "z"])
        #expect(expression.fields == ["x": ["a", "b"], "y": ["c"]])
    }

    @Test func `an expression asks about rights`() throws {
        let request = AccessQuestion.Action(group: "apps", resource: "deployments", name: "web")
        let question = AccessQuestion(of: request) { question in
            let action = question.action
            let who = question.serviceAccount.map { "\($0.namespace)/\($0.name)" } ?? "-"
            return AccessDecision(
                isAllowed: action.verb == "get",
                reason: [
                    who, action.verb, action.path ?? "", action.group, action.resource,
                    action.subresource, action.namespace, action.name,
                ].joined(separator: " "))
        }
        func value(_ source: String) throws -> ExpressionValue {
            try Expression(source, variables: ["authorizer"])
                .evaluate(["authorizer": .access(question)])
        }
        #expect(
            try value(
                """
                authorizer.group('a').resource('b').subresource('c').namespace('d').name('e')
                    .check('get').reason()
                """) == "- get  a b c d e")
        #expect(
            try value("authorizer.serviceAccount('n', 's').path('/x').check('post').reason()")
                == "n/s post /x     ")
        #expect(
            try value(
                """
                authorizer.group('').resource('pods').fieldSelector('spec.nodeName=a')
                    .labelSelector('a=b').check('get').allowed()
                """) == true)
        for (source, message) in [
            ("authorizer.path(' ')", "path must not be empty"),
            ("authorizer.group('').resource('')", "resource must not be empty"),
            ("authorizer.serviceAccount('a.b', 'c')", "Invalid service account namespace"),
            ("authorizer.serviceAccount('a', 'C')", "Invalid service account name"),
        ] {
            #expect(throws: ExpressionFault(.failed, message)) { try value(source) }
        }
        #expect(try value("authorizer.requestResource.check('get').allowed()") == true)
        #expect(
            try value("authorizer.requestResource.check('get').reason()")
                == "- get  apps deployments   web")
        #expect(throws: ExpressionFault.self) {
            try value("lists.range(99).map(x, authorizer.path('/').check('get').allowed())")
        }
    }
}
