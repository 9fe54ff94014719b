import APIServer
import JSON
import Testing

/// The `format` of a field in a custom resource.
@Suite struct CustomFormatTests {
    private typealias Harness = CustomResourceHarness

    private static let strings: [(String, [String], [String])] = [
        ("bsonobjectid", ["507f1f77bcf86cd799439011"], ["507f"]),
        ("byte", ["YQ=="], ["", "YQ", "YQ==\n"]),
        (
            "cidr", ["10.0.0.1/8", "010.0.0.0/08", "fd00::/64"],
            ["10.0.0.0", "10.0.0.0/33", "::/+1"]
        ),
        ("creditcard", ["4111 1111 1111 1111"], ["4111111111111112", "0000"]),
        ("date", ["2024-02-29"], ["2023-02-29"]),
        ("date-time", ["2024-01-01t00:00:00.5z"], ["2024-01-01T00:00:60Z", "2024-01-01"]),
        ("datetime", ["2024-01-01T00:00:00+01:00"], ["2024-13-01T00:00:00Z"]),
        ("duration", ["1h30m", "0", "3 days", "1w"], ["", "5", "1y", "soon"]),
        (
            "email", ["a@b", "A. B <a.b+c@d.example>", "\"a b\"@c (d)", "é@[10.0.0.1]"],
            ["nobody", "a@", "a..b@c", "a b@c", "a@b, c@d", ""]
        ),
        ("hexcolor", ["#fff", "A0B1C2"], ["#ffff"]),
        (
            "hostname", ["a", "a-b", "my-db.example", "bücher.example"],
            ["", "my-db", "a_b.example", "a.example.", "10.0.0.1"]
        ),
        ("ipv4", ["10.0.0.1", "010.0.0.1", "::ffff:1.2.3.4"], ["10.0.0.256", "::1"]),
        ("ipv6", ["::1"], ["10.0.0.1", "fe80::1%eth0", "::-0"]),
        ("isbn", ["0321751043", "978-0321751041"], ["1"]),
        ("isbn10", ["080442957X"], ["0321751044"]),
        ("isbn13", ["9780321751041"], ["9780321751042"]),
        ("k8s-long-name", ["a.b"], ["A.b", ""]),
        ("k8s-short-name", ["a-b"], ["a.b", ""]),
        (
            "mac", ["00:00:5e:00:53:01", "02-00-5e-10-00-00-00-01", "0000.5e00.5301"],
            ["a.b.c", "00:00-5e:00:53:01"]
        ),
        ("password", [""], []),
        ("rgbcolor", ["rgb(0, 10,255)"], ["rgb(0,0,256)"]),
        ("ssn", ["000-00-0000"], ["000000000"]),
        ("uri", ["https://a.example/b?c", "/a", "urn:a"], ["", "a.example", "http://a b"]),
        (
            "uuid", ["123e4567-e89b-12d3-a456-426614174000"],
            ["-123e4567-e89b-12d3-a456-426614174000"]
        ),
        (
            "uuid3", ["123e4567-e89b-32d3-0456-426614174000"],
            ["123e4567-e89b-42d3-a456-426614174000"]
        ),
        (
            "uuid4", ["123e4567-e89b-42d3-a456-426614174000"],
            ["123e4567-e89b-42d3-0456-426614174000"]
        ),
        (
            "uuid5", ["123e4567-e89b-52d3-8456-426614174000"],
            ["123e4567-e89b-42d3-8456-426614174000"]
        ),
    ]

    @Test(arguments: strings)
    func `a string must have its format`(_ format: String, _ good: [String], _ bad: [String]) throws
    {
        var harness = try Harness(specSchema(["x": ["type": "string", "format": .string(format)]]))
        for text in good { #expect(try harness.faults(of: ["x": .string(text)]) == []) }
        for text in bad {
            let faults = try harness.faults(of: ["x": .string(text)])
            #expect(faults.first?.contains("must be of type \(format)") == true, "\(text)")
        }
    }

    @Test(
        arguments: [
            ("integer", "int32", 2_147_483_647, 2_147_483_648),
            ("integer", "int64", .integer(.max), .number(1e19)),
            ("number", "float", .number(1e38), .number(1e39)),
        ] as [(JSON, JSON, JSON, JSON)])
    func `a number must fit its format`(_ type: JSON, _ format: JSON, _ good: JSON, _ bad: JSON)
        throws
    {
        var harness = try Harness(specSchema(["x": ["type": type, "format": format]]))
        #expect(try harness.faults(of: ["x": good]) == [])
        #expect(try harness.faults(of: ["x": bad]).first?.contains("with format") == true)
    }

    @Test(arguments: ["duration", "email"] as [JSON])
    func `a format that is costly to check has a length limit`(_ format: JSON) throws {
        var harness = try Harness(specSchema(["x": ["type": "string", "format": format]]))
        let longest = String(repeating: "1s", count: 2_047) + "@a"
        #expect(try harness.faults(of: ["x": .string(longest)]) == [])
        #expect(try harness.faults(of: ["x": .string(longest + "a")]).count == 1)
    }

    @Test func `a new format that is not known gets a warning`() throws {
        var harness = try Harness(specSchema(["y": ["type": "integer"]]))
        let schema = specSchema([
            "x": ["type": "array", "items": ["type": "string", "format": "url"]],
            "y": ["type": "integer", "format": "int32"],
        ])
        #expect(try harness.apply(schema, code: 200) == [#"299 - "unrecognized format \"url\"""#])
        #expect(try harness.apply(schema, code: 200) == [])
    }

    @Test func `a rule reads every duration that the format allows`() throws {
        let rules: JSON = [["rule": "self == duration('48h')"]]
        var harness = try Harness(
            specSchema([
                "x": ["type": "string", "format": "duration", "x-kubernetes-validations": rules]
            ]))
        #expect(try harness.faults(of: ["x": "2 days"]) == [])
        #expect(try harness.faults(of: ["x": "3d"]).count == 1)
    }

    @Test func `a stored value is applied again with a warning`() throws {
        var harness = try Harness(specSchema(["x": ["type": "string"]]))
        var tab = try harness.verbs.expect(
            .post, Harness.tabs, Harness.tab(["x": "nobody"]), code: 201)
        try harness.store(specSchema(["x": ["type": "string", "format": "email"]]))
        let path = Harness.tabs + "/tab?dryRun=All"
        #expect(
            try harness.update(path, tab, code: 200) == [
                #"299 - "spec.x: the stored value does not have the format email""#
            ])
        tab["spec"] = ["x": "somebody"]
        _ = try harness.update(path, tab, code: 422)
        tab["spec"] = ["x": "somebody@example.com"]
        #expect(try harness.update(path, tab, code: 200) == [])
    }

    @Test func `only a stored default may lack its format`() throws {
        let field: JSON = ["type": "string", "format": "uri", "default": "none"]
        var harness = try Harness(specSchema(["y": ["type": "string"]]))
        _ = try harness.apply(specSchema(["x": field]), code: 422)
        try harness.store(specSchema(["x": field]))
        #expect(try harness.faults(of: [:]) == [])
        _ = try harness.apply(specSchema(["x": field, "y": ["type": "string"]]), code: 200)
    }
}
