import Control
import JSON
import Objects
import Testing

/// What claims and volumes say of each other.
@Suite struct ClaimStatusTests {
    private let claimKey = ObjectKey(.persistentVolumeClaims, namespace: "default", name: "data")
    private let volumeKey = ObjectKey(.persistentVolumes, name: "one")

    private func bound() -> ControlHarness {
        var cluster = ControlHarness.cluster()
        let spec: JSON = [
            "accessModes": ["ReadWriteOnce"], "storageClassName": "manual",
            "volumeAttributesClassName": "gold",
        ]
        var volume: JSON = ["metadata": ["name": "one"], "spec": spec]
        volume["spec"]?["capacity"] = ["storage": "2Gi"]
        var claim: JSON = ["metadata": ["name": "data", "namespace": "default"], "spec": spec]
        claim["spec"]?["resources"] = ["requests": ["storage": "1Gi"]]
        cluster.user { api in
            api.must(.create(.persistentVolumes, volume))
            api.must(.create(.persistentVolumeClaims, claim))
        }
        cluster.settle()
        return cluster
    }

    @Test func aBoundClaimHasWhatItsVolumeHas() {
        let status = bound().api[claimKey]?["status"]
        #expect(status?["phase"] == "Bound")
        #expect(status?["accessModes"] == ["ReadWriteOnce"])
        #expect(status?["capacity"] == ["storage": "2Gi"])
        #expect(status?["currentVolumeAttributesClassName"] == "gold")
    }

    @Test func aClaimThatWantsMoreIsToldWhoGivesIt() {
        var cluster = bound()
        func events() -> [String] { cluster.events("ExternalExpanding") }
        #expect(events() == [])
        let more: JSON = ["spec": ["resources": ["requests": ["storage": "3Gi"]]]]
        cluster.user { $0.must(.patch(claimKey, more)) }
        cluster.settle()
        #expect(events() == ["waiting for an external controller to expand this PVC"])
    }

    @Test func aClaimWithoutAClassTakesAVolumeWithoutOneFirst() {
        var cluster = ControlHarness.cluster()
        let spec: JSON = ["accessModes": ["ReadWriteOnce"]]
        cluster.user { api in
            var volume: JSON = ["metadata": ["name": "one"], "spec": spec]
            volume["spec"]?["capacity"] = ["storage": "1Gi"]
            api.must(.create(.persistentVolumes, volume))
            api.must(
                .create(
                    .persistentVolumeClaims,
                    ["metadata": ["name": "data", "namespace": "default"], "spec": spec]))
        }
        cluster.settle()
        #expect(cluster.api[claimKey]?["spec"]?["volumeName"] == "one")
        #expect(cluster.api[claimKey]?["spec"]?["storageClassName"] == nil)
    }

    @Test func aVolumeThatIsKeptForNobodyAnyMoreIsThereForAll() {
        var cluster = ControlHarness.cluster()
        let spec: JSON = ["accessModes": ["ReadWriteOnce"], "storageClassName": "manual"]
        cluster.user { api in
            var volume: JSON = ["metadata": ["name": "one"], "spec": spec]
            volume["spec"]?["capacity"] = ["storage": "1Gi"]
            volume["spec"]?["claimRef"] = ["namespace": "default", "name": "other"]
            api.must(.create(.persistentVolumes, volume))
            api.must(
                .create(
                    .persistentVolumeClaims,
                    ["metadata": ["name": "data", "namespace": "default"], "spec": spec]))
        }
        cluster.settle()
        #expect(cluster.api[claimKey]?["spec"]?["volumeName"] == nil)
        cluster.user { $0.must(.patch(volumeKey, ["spec": ["claimRef": .null]])) }
        cluster.settle()
        #expect(cluster.api[claimKey]?["status"]?["phase"] == "Bound")
    }

    @Test func aClaimWithoutItsVolumeHasNothing() {
        var cluster = bound()
        cluster.user { $0.remove(volumeKey) }
        cluster.settle()
        #expect(cluster.api[claimKey]?["status"] == ["phase": "Lost"])
        #expect(cluster.events("ClaimLost").count == 1)
    }

    @Test func aVolumeThatIsDeletedWaitsForItsClaimAlone() {
        var cluster = bound()
        cluster.user { $0.must(.delete(volumeKey)) }
        cluster.settle()
        #expect(cluster.api[volumeKey]?["status"]?["phase"] == "Bound")
        cluster.user { $0.must(.delete(claimKey)) }
        cluster.settle()
        #expect(cluster.api[claimKey] == nil)
        #expect(cluster.api[volumeKey] == nil)
    }
}
