import JSON
import Objects
import ReplicatedStorage
import Testing

@Suite struct ClassRequestTests {
    private let classes = [
        StorageClass(["metadata": ["name": "local"], "provisioner": "podmesh.io/local"]),
        StorageClass(["metadata": ["name": "fast"], "provisioner": "rbd.podmesh.io"]),
    ]

    @Test func `each name gets a replicated class, also if the command is repeated`() throws {
        var names: [String] = []
        let writes = try ClassRequest.writes(serving: ["longhorn", "fast"], among: classes)
        for case .create(.storageClasses, let json) in writes {
            #expect(StorageClass(json).isReplicated && json["allowVolumeExpansion"] == true)
            names.append(StorageClass(json).name)
        }
        #expect(names == ["longhorn", "fast"])
    }

    @Test(arguments: ["local", "", "Longhorn", "a,b", "../a"])
    func `a name that is taken or invalid is rejected`(name: String) {
        #expect(throws: StorageError.self) {
            try ClassRequest.writes(serving: ["longhorn", name], among: classes)
        }
    }
}
