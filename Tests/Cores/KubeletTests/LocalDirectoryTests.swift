import Base
import JSON
import Kubelet
import Objects
import Testing

@Suite struct LocalDirectoryTests {
    @Test(arguments: [
        ("pvc-1", "/srv/pvc-1", true), ("pvc-1", "/mnt/earlier/pvc-1", true),
        ("pvc-1", "/var/lib/other/pvc-1", false), ("pvc-1", "/srv/pvc-2", false),
        ("pvc-1", "/srv", false), ("www", "/srv/www", false),
    ])
    func `a node deletes only volumes in directories that it has been given`(
        name: String, path: String, isRemoved: Bool
    ) {
        let world = World { $0.localVolumeDirectories = ["/mnt/earlier", "/srv"] }
        let host: JSON = [
            "key": "kubernetes.io/hostname", "operator": "In", "values": ["machine-1"],
        ]
        let volume: JSON = [
            "metadata": [
                "name": .string(name), "uid": "v1",
                "annotations": ["pv.kubernetes.io/provisioned-by": "podmesh.io/local"],
            ],
            "spec": [
                "local": ["path": .string(path)], "persistentVolumeReclaimPolicy": "Delete",
                "nodeAffinity": ["required": ["nodeSelectorTerms": [["matchExpressions": [host]]]]],
            ],
            "status": ["phase": "Released"],
        ]
        world.send(.volumesChanged([(ObjectKey(.persistentVolumes, name: name), volume)]))
        world.run(for: .seconds(1))
        #expect(world.runtime.removed == (isRemoved ? [path] : []))
    }
}
