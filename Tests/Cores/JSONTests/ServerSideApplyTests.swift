import JSON
import Testing

@Suite struct ServerSideApplyTests {
    static func manager(
        _ name: String, at time: String = "2026-01-01T00:00:00Z", version: String = "apps/v1",
        subresource: String = ""
    ) -> ServerSideApply {
        ServerSideApply(
            schema: TestSchema.deployment, manager: name, apiVersion: version,
            subresource: subresource, time: time, ignored: FieldSet(fields: [["status"]]))
    }

    static func fields(_ document: JSON, of manager: String) -> String? {
        (document["metadata"]?["managedFields"]?.array ?? [])
            .first { $0["manager"]?.string == manager }?["fieldsV1"]?.text
    }

    static let head = #"{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web"},"#
    static let base =
        head + #""spec":{"replicas":3,"containers":"#
        + #"[{"name":"a","image":"1","ports":[{"containerPort":80}]}]}}"#

    @Test func anAppliedConfigurationOwnsItsFields() throws {
        let result = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        #expect(
            Self.fields(result, of: "one")
                == #"{"f:spec":{"f:containers":{"k:{\"name\":\"a\"}":{".":{},"f:image":{},"#
                + #""f:name":{},"#
                + #""f:ports":{"k:{\"containerPort\":80,\"protocol\":\"TCP\"}":{".":{},"#
                + #""f:containerPort":{}}}}},"f:replicas":{}}}"#)
        let entry = result["metadata"]?["managedFields"]?[0]
        #expect(entry?["operation"] == "Apply")
        #expect(entry?["apiVersion"] == "apps/v1")
        #expect(entry?["fieldsType"] == "FieldsV1")
    }

    @Test func fieldSetsSurviveTheirJSONForm() throws {
        let set = try parsed(Self.base).fieldSet(schema: TestSchema.deployment)
        #expect(FieldSet(json: set.json) == set)
    }

    @Test func applyingTheSameAgainChangesNothing() throws {
        let first = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        let later = Self.manager("one", at: "2026-02-02T00:00:00Z")
        let second = try later.apply(parsed(Self.base), to: first, force: false)
        #expect(second.text == first.text)
    }

    @Test func whatIsNoLongerAppliedIsRemovedUnlessAnotherOwnsIt() throws {
        let two =
            Self.head
            + #""spec":{"containers":[{"name":"a","image":"1"},{"name":"b","image":"2"}]}}"#
        let one =
            Self.head
            + #""spec":{"containers":[{"name":"a","image":"1"}]}}"#
        let live = try Self.manager("one").apply(parsed(two), to: nil, force: false)
        let alone = try Self.manager("one").apply(parsed(one), to: live, force: false)
        #expect(alone["spec"]?.text == #"{"containers":[{"name":"a","image":"1"}]}"#)
        let shared = try Self.manager("other").apply(parsed(two), to: live, force: false)
        let kept = try Self.manager("one").apply(parsed(one), to: shared, force: false)
        #expect(kept["spec"]?["containers"]?.array?.count == 2)
        #expect(Self.fields(kept, of: "one")?.contains(#"\"b\""#) == false)
    }

    @Test func anElementGoesWithTheFieldsThatOthersSetInIt() throws {
        let two =
            Self.head
            + #""spec":{"containers":[{"name":"a","image":"1"},{"name":"b","image":"2"}]}}"#
        let live = try Self.manager("one").apply(parsed(two), to: nil, force: false)
        var updated = live
        updated[path: ["spec", "containers"]] = try parsed(
            #"[{"name":"a","image":"1"},{"name":"b","image":"2","workingDir":"/home"}]"#)
        let shared = Self.manager("controller").update(old: live, new: updated)
        #expect(Self.fields(shared, of: "controller")?.contains("workingDir") == true)
        let one = Self.head + #""spec":{"containers":[{"name":"a","image":"1"}]}}"#
        let result = try Self.manager("one").apply(parsed(one), to: shared, force: false)
        #expect(result["spec"]?.text == #"{"containers":[{"name":"a","image":"1"}]}"#)
        #expect(Self.fields(result, of: "controller") == nil)
    }

    @Test func aMapWithOneOwnerStaysWholeThoughItsPartsOnceHadOwners() throws {
        let selector: JSON = ["matchLabels": ["a": "1"]]
        var applied = try parsed(Self.base)
        applied[path: ["spec", "selector"]] = selector
        var live = try Self.manager("one").apply(applied, to: nil, force: false)
        var owner = try #require(live["metadata"]?["managedFields"]?[0])
        owner[path: ["fieldsV1", "f:spec", "f:selector"]] = ["f:matchLabels": [:]]
        live[path: ["metadata", "managedFields"]] = [owner]
        let again = try Self.manager("one").apply(applied, to: live, force: false)
        #expect(again["spec"]?["selector"] == selector)
        #expect(Self.fields(again, of: "one")?.contains(#""f:selector":{}"#) == true)
        applied[path: ["spec", "selector", "matchLabels", "a"]] = "2"
        #expect(throws: ServerSideApply.Failure.self) {
            try Self.manager("two").apply(applied, to: live, force: false)
        }
        let forced = try Self.manager("two").apply(applied, to: live, force: true)
        #expect(Self.fields(forced, of: "one")?.contains("f:selector") == false)
    }

    @Test func valuesThatDefaultsFilledInSurviveApplies() throws {
        var live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        live[path: ["spec", "progressDeadlineSeconds"]] = 600
        let changed = try parsed(Self.base.replacing("\"1\"", with: "\"9\""))
        let result = try Self.manager("one").apply(changed, to: live, force: false)
        #expect(result["spec"]?["progressDeadlineSeconds"] == 600)
        #expect(result["spec"]?["containers"]?[0]?["image"] == "9")
    }

    @Test func anotherManagersFieldIsAConflictUntilForced() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        let other = try parsed(Self.head + #""spec":{"replicas":5}}"#)
        let owner = ManagedFields.Manager(name: "one", operation: .apply, apiVersion: "apps/v1")
        #expect(
            throws: ServerSideApply.Failure.conflicts([
                .init(manager: owner, path: [.field("spec"), .field("replicas")])
            ])
        ) { try Self.manager("two").apply(other, to: live, force: false) }
        let forced = try Self.manager("two").apply(other, to: live, force: true)
        #expect(forced["spec"]?["replicas"] == 5)
        #expect(Self.fields(forced, of: "two") == #"{"f:spec":{"f:replicas":{}}}"#)
        #expect(Self.fields(forced, of: "one")?.contains("replicas") == false)
    }

    @Test func theSameValueIsSharedWithoutConflict() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        let both = try Self.manager("two").apply(parsed(Self.base), to: live, force: false)
        #expect(Self.fields(both, of: "one") == Self.fields(both, of: "two"))
    }

    @Test func anUpdateTakesFieldsOverAndIsRecorded() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        var scaled = live
        scaled[path: ["spec", "replicas"]] = 7
        let result = Self.manager("kubectl").update(old: live, new: scaled)
        #expect(Self.fields(result, of: "kubectl") == #"{"f:spec":{"f:replicas":{}}}"#)
        #expect(Self.fields(result, of: "one")?.contains("replicas") == false)
        let later = Self.manager("kubectl", at: "2027-01-01T00:00:00Z")
        let same = later.update(old: result, new: result)
        #expect(same == result)
    }

    @Test func aClientMayResetOwnership() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        var reset = live
        reset[path: ["metadata", "managedFields"]] = []
        let result = Self.manager("kubectl").update(old: live, new: reset)
        #expect(result["metadata"]?["managedFields"] == nil)
    }

    @Test func throughASubresourceNobodyChangesWhoOwnsWhat() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        var sent = live
        sent[path: ["metadata", "managedFields"]] = []
        #expect(Self.manager("two", subresource: "scale").update(old: live, new: sent) == live)
    }

    @Test func aSentListWithoutSenseIsNotTaken() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        let entry = try #require(live["metadata"]?["managedFields"]?[0])
        func owners(_ name: String, _ value: JSON?) -> [String] {
            var other = entry
            other["manager"] = "two"
            other[name] = value
            var sent = live
            sent[path: ["metadata", "managedFields"]] = [entry, other]
            let result = Self.manager("three").update(old: live, new: sent)
            return ManagedFields(json: result["metadata"]?["managedFields"]).entries
                .map { "\($0.manager.name) \($0.manager.apiVersion)" }
        }
        #expect(owners("time", nil) == ["two apps/v1", "one apps/v1"])
        #expect(owners("apiVersion", nil) == ["one apps/v1"])
        #expect(owners("fieldsType", "FieldsV2") == ["one apps/v1"])
        #expect(owners("manager", "one") == ["one apps/v1"])
    }

    @Test func theTimeIsThatOfTheLastChange() throws {
        func times(_ document: JSON) -> [String?] {
            (document["metadata"]?["managedFields"]?.array ?? []).map { $0["time"]?.string }
        }
        let later = "2026-02-02T00:00:00Z"
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        let changed = try parsed(Self.base.replacing("\"1\"", with: "\"9\""))
        let applied = try Self.manager("one", at: later).apply(changed, to: live, force: false)
        #expect(times(applied) == [later])

        let part = try parsed(Self.head + #""spec":{"replicas":3}}"#)
        let sharer = Self.manager("two", at: "2026-03-03T00:00:00Z")
        let shared = try sharer.apply(part, to: applied, force: false)
        #expect(times(shared) == [nil, later])
        #expect(try times(sharer.apply(changed, to: shared, force: false)) == [nil, later])

        let made = try Self.manager("kubectl").update(old: nil, new: parsed(Self.base))
        var scaled = made
        scaled[path: ["spec", "replicas"]] = 7
        let updated = Self.manager("kubectl", at: later).update(old: made, new: scaled)
        #expect(times(updated) == [later])
        #expect(Self.fields(updated, of: "kubectl") == Self.fields(made, of: "kubectl"))
    }

    @Test func whoAppliesInAnotherVersionIsTheSameManager() throws {
        let live = try Self.manager("one").apply(parsed(Self.base), to: nil, force: false)
        let changed = try parsed(Self.head + #""spec":{"replicas":5}}"#)
        let result = try Self.manager("one", version: "apps/v2")
            .apply(changed, to: live, force: false)
        #expect(result["spec"]?.text == #"{"replicas":5}"#)
        let entries = ManagedFields(json: result["metadata"]?["managedFields"]).entries
        #expect(entries.map(\.manager.apiVersion) == ["apps/v2"])
    }

    @Test func objectsOfEarlierTimesBelongToOneManagerBeforeTheFirstApply() throws {
        let changed = try parsed(Self.base.replacing("\"replicas\":3", with: "\"replicas\":4"))
        #expect(throws: ServerSideApply.Failure.self) {
            try Self.manager("one").apply(changed, to: parsed(Self.base), force: false)
        }
        let live = try parsed(Self.base)
        let same = try Self.manager("one").apply(live, to: live, force: false)
        #expect(Self.fields(same, of: "before-first-apply") != nil)
    }

    @Test func oldUpdatersAreFoldedTogether() throws {
        var document = try parsed(Self.base)
        for index in 0..<15 {
            var next = document
            next[path: ["metadata", "labels", "l\(index)"]] = "x"
            let time = "2026-01-01T00:00:\(index < 10 ? "0" : "")\(index)Z"
            let subresource = index == 0 ? "" : "status"
            document = Self.manager("m\(index)", at: time, subresource: subresource)
                .update(old: index == 0 ? JSON?.none : document, new: next)
        }
        let managers = ManagedFields(json: document["metadata"]?["managedFields"]).entries
            .map(\.manager)
        #expect(managers.map(\.name) == ["ancient-changes"] + (6...14).map { "m\($0)" })
        #expect(managers.first?.subresource == "")
        #expect(Self.fields(document, of: "ancient-changes")?.contains("f:l0") == true)
    }

    @Test func duplicateAndKeylessElementsAreRefused() {
        let twice = #"{"spec":{"containers":[{"name":"a"},{"name":"a"}]}}"#
        #expect(
            throws: ServerSideApply.Failure.invalid(
                PatchError(#".spec.containers: duplicate entries for key [name="a"]"#))
        ) { try Self.manager("one").apply(parsed(twice), to: nil, force: false) }
        #expect(
            throws: ServerSideApply.Failure.invalid(
                PatchError(
                    ".spec.containers: element 0: associative list with keys has an element that "
                        + #"omits all key fields ["name"] (and doesn't have default values for "#
                        + "any key fields)"))
        ) {
            let keyless = try parsed(#"{"spec":{"containers":[{}]}}"#)
            _ = try Self.manager("one").apply(keyless, to: nil, force: false)
        }
    }

    @Test func anElementIsKnownByTheKeysThatItHas() throws {
        let ports = #"{"spec":{"containers":[{"name":"a","ports":[{"name":"x"}]}]}}"#
        let result = try Self.manager("one").apply(parsed(ports), to: nil, force: false)
        #expect(Self.fields(result, of: "one")?.contains(#""k:{\"protocol\":\"TCP\"}""#) == true)
    }

    /// Updates may write such; `TestDuplicatesInAssociativeLists` of Kubernetes has the same steps.
    @Test func elementsWithTheSameKeysAreOwnedTogetherUntilOneIsApplied() throws {
        func containers(_ list: String) throws -> JSON {
            try parsed(Self.head + #""spec":{"containers":["# + list + "]}}")
        }
        let (a, twice) = (#"{"name":"a","image":"1"}"#, #"{"name":"b","image":"1"},{"name":"b"}"#)
        let live = try Self.manager("one").update(old: nil, new: containers(a + "," + twice))
        #expect(Self.fields(live, of: "one")?.contains(#""k:{\"name\":\"b\"}":{}"#) == true)

        let more = try Self.manager("two").apply(
            containers(#"{"name":"c","image":"1"}"#), to: live, force: false)
        #expect(more["spec"]?["containers"]?.array?.count == 4)
        #expect(Self.fields(more, of: "one") == Self.fields(live, of: "one"))

        var changed = more
        changed[path: ["spec", "containers"]] = try parsed("[\(a),\(twice),{\"name\":\"b\"}]")
        changed = Self.manager("three").update(old: more, new: changed)
        #expect(
            Self.fields(changed, of: "three")
                == #"{"f:spec":{"f:containers":{"k:{\"name\":\"b\"}":{}}}}"#)

        let one = try containers(#"{"name":"b","workingDir":"/"}"#)
        #expect(throws: ServerSideApply.Failure.self) {
            try Self.manager("two").apply(one, to: changed, force: false)
        }
        let single = try Self.manager("two").apply(one, to: changed, force: true)
        let left = try parsed("[\(a),{\"name\":\"b\",\"workingDir\":\"/\"}]")
        #expect(single["spec"]?["containers"] == left)
        #expect(Self.fields(single, of: "three") == nil)
    }

    @Test(arguments: [
        ("xaby", "bac", "xbyac"), ("abcd", "axcy", "abxcdy"), ("abcd", "adcb", "adcb"),
        ("ax", "nam", "naxm"), ("xa", "na", "xna"), ("aab", "ba", "ba"), ("", "ab", "ab"),
        ("ab", "", "ab"),
    ])
    func elementsKeepTheirPlacesAndFollowTheAppliedOrder(
        _ live: String, _ applied: String, _ merged: String
    ) {
        func containers(_ names: String) -> JSON {
            ["spec": ["containers": .array(names.map { ["name": .string(String($0))] })]]
        }
        let result = containers(live).merged(
            applying: containers(applied), schema: TestSchema.deployment)
        #expect(result == containers(merged))
    }
}
