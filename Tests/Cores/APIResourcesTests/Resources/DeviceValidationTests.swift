import APIResources
import APISchema
import JSON
import Objects
import Testing

/// Which fields of the kinds of `resource.k8s.io` are rejected.
@Suite struct DeviceValidationTests {
    /// The rejected fields, each without `prefix`, sorted and joined by spaces.
    private func rejected(_ resource: Resource, _ spec: JSON, below prefix: String) throws -> String
    {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        var manifest: JSON = ["metadata": ["name": "a"], "spec": spec]
        if resource.isNamespaced { manifest[path: ["metadata", "namespace"]] = "default" }
        var document = try definition.decode(manifest, .strict).document
        definition.applyDefaults(&document)
        return definition.validateCreate(document)
            .map { $0.field == prefix ? "." : String($0.field.dropFirst(prefix.count + 1)) }
            .sorted().joined(separator: " ")
    }

    private func rejected(device: JSON, below prefix: String = "") throws -> String {
        var device = device
        device["name"] = "d"
        let spec: JSON = [
            "driver": "a.test", "allNodes": true, "devices": [device],
            "pool": ["name": "p", "resourceSliceCount": 1],
        ]
        return try rejected(.resourceSlices, spec, below: "spec.devices[0]" + prefix)
    }

    @Test(arguments: [
        (#"device.driver == "a.test" && device.attributes["a.test"].model == "x""#, true),
        (#"device.capacity["a.test"].memory.compareTo(quantity("1Gi")) >= 0"#, true),
        (#"cel.bind(a, device.attributes["a.test"], a.v.isGreaterThan(semver("1.0.0")))"#, true),
        (#"device.attributes["a.test"].?big.orValue(false)"#, true),
        ("device.driver ==", false), ("object.kind == 'Pod'", false), ("", false),
    ])
    func `a selector must parse`(source: String, isValid: Bool) throws {
        let spec: JSON = ["selectors": [["cel": ["expression": .string(source)]]]]
        let fields = try rejected(.deviceClasses, spec, below: "spec.selectors[0].cel")
        #expect(fields == (isValid ? "" : "expression"))
    }

    @Test(arguments: [10_240, 10_241])
    func `selectors and parameters have at most 10 KiB`(size: Int) throws {
        let padding = String(repeating: " ", count: size - 8)
        let spec: JSON = [
            "selectors": [["cel": ["expression": .string("1 == 100" + padding)]]],
            "config": [["opaque": ["driver": "a.test", "parameters": ["a": .string(padding)]]]],
        ]
        let fields = "config[0].opaque.parameters selectors[0].cel.expression"
        #expect(try rejected(.deviceClasses, spec, below: "spec") == (size > 10_240 ? fields : ""))
    }

    @Test(arguments: [
        (#"{"extendedResourceName":"a.test/gpu"}"#, ""),
        (#"{"extendedResourceName":"gpu"}"#, "extendedResourceName"),
        (#"{"selectors":[{}],"config":[{}]}"#, "config[0].opaque selectors[0].cel"),
        (
            #"{"config":[{"opaque":{"driver":"a_b","parameters":1}}]}"#,
            "config[0].opaque.driver config[0].opaque.parameters"
        ),
    ])
    func classes(spec: String, fields: String) throws {
        #expect(try rejected(.deviceClasses, JSON(parsing: spec), below: "spec") == fields)
    }

    @Test(arguments: [
        (#"{"requests":[{"name":"a"},{"name":"a"}]}"#, "requests[0] requests[1] requests[1]"),
        (
            #"{"requests":[{"name":"a","exactly":{"allocationMode":"All","count":2}}]}"#,
            "requests[0].exactly.count requests[0].exactly.deviceClassName"
        ),
        (
            """
            {"requests":[{"name":"a","firstAvailable":[{"name":"b","deviceClassName":"c",
            "tolerations":[{"operator":"Exists","value":"v"}]}]}],
            "constraints":[{"requests":["a","a/b","a/c"],"matchAttribute":"a.test/numa"}]}
            """,
            "constraints[0].requests[2] requests[0].firstAvailable[0].tolerations[0].value"
        ),
        (
            #"{"constraints":[{},{"distinctAttribute":"numa"}]}"#,
            "constraints[0] constraints[1].distinctAttribute"
        ),
    ])
    func `claims and their templates`(devices: String, fields: String) throws {
        let spec: JSON = ["devices": try JSON(parsing: devices)]
        #expect(try rejected(.resourceClaims, spec, below: "spec.devices") == fields)
        #expect(
            try rejected(.resourceClaimTemplates, ["spec": spec], below: "spec.spec.devices")
                == fields)
    }

    @Test func `a template has only labels and annotations`() throws {
        let spec: JSON = ["metadata": ["name": "a", "labels": ["a": "b"]]]
        #expect(try rejected(.resourceClaimTemplates, spec, below: "spec.metadata") == "name")
    }

    @Test(arguments: [
        ("{}", "."), (#"{"nodeName":"n","allNodes":true}"#, "."),
        (#"{"nodeName":"n","allNodes":false}"#, "allNodes"),
        (#"{"perDeviceNodeSelection":true,"devices":[{"name":"a"}]}"#, "devices[0]"),
        (#"{"perDeviceNodeSelection":true,"devices":[{"name":"a","nodeName":"n"}]}"#, ""),
        (#"{"allNodes":true,"pool":{"name":"a//b"}}"#, "pool.name pool.resourceSliceCount"),
        (
            #"{"allNodes":true,"devices":[{"name":"a"}],"sharedCounters":[{"name":"a"}]}"#,
            ". sharedCounters[0].counters"
        ),
    ])
    func slices(text: String, fields: String) throws {
        var spec = try JSON(parsing: text)
        spec["driver"] = "a.test"
        spec["pool"] = spec["pool"] ?? ["name": "a/b", "resourceSliceCount": 1]
        #expect(try rejected(.resourceSlices, spec, below: "spec") == fields)
    }

    @Test(arguments: [
        (#"{"attributes":{"a.test/b_1":{"int":0},"c":{"bool":false},"d":{"string":""}}}"#, ""),
        (#"{"attributes":{"1a":{"int":1},"b":{}}}"#, "attributes attributes[b]"),
        (#"{"nodeName":"n"}"#, "."), (#"{"bindingConditions":["a"]}"#, "bindingFailureConditions"),
        (#"{"taints":[{"key":"a","effect":"PreferNoSchedule"}]}"#, "taints[0].effect"),
        (#"{"capacity":{"a":{"value":1,"requestPolicy":{}}}}"#, "capacity[a].requestPolicy"),
    ])
    func devices(text: String, fields: String) throws {
        #expect(try rejected(device: JSON(parsing: text)) == fields)
    }

    @Test(arguments: [
        ("1.2.3", true), ("1.0.0-rc-1.0+007.x", true), ("1.2", false), ("01.2.3", false),
        ("v1.2.3", false), ("1.2.3-", false), ("1.2.3-01", false), ("1.2.3+a+b", false),
    ])
    func versions(text: String, isValid: Bool) throws {
        let device: JSON = ["attributes": ["a": ["version": .string(text)]]]
        #expect(try rejected(device: device, below: ".attributes[a]") == (isValid ? "" : "version"))
    }

    @Test(arguments: [
        (#"{"default":2,"validValues":[1,2,8]}"#, ""), (#"{"validValues":[1]}"#, "default"),
        (#"{"default":3,"validValues":[9,2]}"#, "validValues validValues[0] validValues[1]"),
        (#"{"default":4,"validRange":{"min":2,"max":8,"step":2}}"#, ""),
        (#"{"default":3,"validRange":{"min":2,"step":2}}"#, "validRange.step"),
        (#"{"default":2,"validRange":{"min":2,"step":0}}"#, "validRange.step"),
        (#"{"default":1,"validRange":{"min":2,"max":9}}"#, "validRange.max validRange.min"),
        (#"{"default":"9E","validRange":{"min":"-9E","step":"1m"}}"#, ""),
    ])
    func `request policies`(text: String, fields: String) throws {
        let capacity: JSON = ["value": 8, "requestPolicy": try JSON(parsing: text)]
        let device: JSON = ["allowMultipleAllocations": true, "capacity": ["a": capacity]]
        #expect(try rejected(device: device, below: ".capacity[a].requestPolicy") == fields)
    }
}
