import DaemonProcess
import HostSystem
import JSON
import Logging
import TestSupport
import Testing

@Suite struct StaticManifestsTests {
    private func pod(_ name: String, image: String = "busybox") -> String {
        "kind: Pod\nmetadata: {name: \(name)}\nspec: {containers: [{image: \(image)}]}\n"
    }

    private func read(_ files: KeyValuePairs<String, String>) -> StaticManifests {
        StaticManifests(files.map { .init(name: $0, text: Array($1.utf8)) }, prefix: "/m/")
    }

    @Test func `backups and hidden files are skipped by name, and all others are read`() throws {
        let skipped = [
            "#a.yaml#", ".a.yaml.swp", ".hidden.yaml", "a.BAK", "a.yaml.bak", "a.yaml.bak-20260131",
            "a.yaml.dpkg-old", "a.yaml.old", "a.yaml.orig", "a.yaml.save.1", "a.yaml.swp",
            "a.yaml~",
        ]
        let taken = [
            "a", "a.backup.yaml", "a.json", "a.manifest", "a.yaml", "a.yaml.txt", "backup",
        ]
        let folder = try DiskFolder()
        for name in skipped + taken { try folder.write([], to: name) }
        let found = try StaticManifests.files(in: folder.path)
        #expect(found.files.map(\.name) == taken)
        #expect(
            found.problems.map { $0.prefix { $0 != ":" } } == skipped.map { "\(folder.path)/\($0)" }
        )
    }

    @Test func `whatever does not run is named with its file and line`() {
        let found = read([
            "broken": "a: 1\nb: c: d", "empty": "# nothing",
            "mixed": pod("a") + "---\nkind: Service\n---\nkind: Pod\n",
        ])
        #expect(found.manifests.first?["metadata"] == ["name": "a"])
        #expect(
            found.problems == [
                "/m/broken:2:5: mapping values are not allowed in this context; "
                    + "no static Pod of this file runs",
                "/m/empty: skipped: it holds no static Pod",
                "/m/mixed:5: skipped: a static pod manifest is of kind Service, not Pod",
                "/m/mixed:7: skipped: a static pod has no name",
            ])
    }

    @Test func `of Pods with one name the last runs, but not a copy of a file`() {
        let found = read([
            "a.yaml": pod("web"), "b.yaml": pod("web", image: "wanted"), "b.yaml.2": pod("web"),
        ])
        #expect(found.manifests.last?["spec"] == ["containers": [["image": "wanted"]]])
        let reason = "also defines static Pod default/web; remove one"
        #expect(
            found.problems == [
                "/m/b.yaml.2:1: skipped: /m/a.yaml:1 \(reason)",
                "/m/a.yaml:1: skipped: /m/b.yaml:1 \(reason)",
            ])
    }

    @Test func `an item of a list gains only its kind, so that its UID stays`() {
        let found = read(["list": "{apiVersion: v1, kind: PodList, items: [{spec: {}}]}"])
        #expect(found.manifests.map(\.text) == [#"{"spec":{},"kind":"Pod"}"#])
    }

    @Test func `a problem is reported once for as long as it lasts`() {
        let log = ProblemLog(Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
        let polls = [["a"], ["a"], ["a", "b"], ["b"], ["a", "b"]]
        #expect(polls.map { log.report($0) } == [["a"], [], ["b"], [], ["a"]])
    }
}
