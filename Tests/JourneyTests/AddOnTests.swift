import Foundation
import Testing

extension JourneyTests {
    /// Manifests in the add-on directory of a node.
    @Suite(.serialized, .running(.shared)) struct AddOns {
        let cluster = Cluster.shared
        private let directory = "/var/lib/podmesh/addons"

        init() async throws { try await cluster.settle() }

        private func write(_ text: String) async throws {
            let script = #"mkdir -p "$1" && printf '%s\n' "$2" >"$1/test.yaml""#
            let result = try await cluster.inside(
                "machine-2", "sh", "-c", script, "sh", directory, text)
            guard result.succeeded else { throw Failed("\(result)") }
        }

        private func map(_ name: String) -> String {
            """
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: \(name), labels: {test: addon}}
            data: {key: wanted}

            """
        }

        private func expect(_ what: String, _ wanted: [String]) async throws {
            try await eventually(what) {
                let found = try await cluster.kubectl(
                    "get", "configmaps", "--selector", "test=addon", "--output",
                    #"jsonpath={range .items[*]}{.metadata.name}={.data.key}{"\n"}{end}"#)
                guard found.lines == wanted else { throw Failed("\(found)") }
                return true
            }
        }

        @Test func `a file is applied, repaired and pruned, and a bad one is an Event`()
            async throws
        {
            let both = ["addon-a=wanted", "addon-b=wanted"]
            try await write(map("addon-a") + map("addon-b"))
            try await expect("the file is applied", both)

            try await cluster.change(
                "patch", "configmap", "addon-a", "--patch", #"{"data": {"key": "edited"}}"#)
            try await cluster.change("delete", "configmap", "addon-b", "--wait=false")
            try await expect("the objects are repaired", both)

            try await write("kind: ConfigMap\nmetadata: name: broken")
            try await eventually("an Event names the file and the line") {
                try await cluster.kubectl(
                    "get", "events", "--namespace", "kube-system", "--field-selector",
                    "type=Warning,reason=AddOnFailed"
                ).output.contains("node machine-2: \(directory)/test.yaml:2:")
            }
            try await expect("the bad file has deleted nothing", both)

            try await write(map("addon-a"))
            try await expect("the removed object is deleted", [both[0]])

            _ = try await cluster.inside("machine-2", "rm", "\(directory)/test.yaml")
            try await eventually("the file is forgotten") {
                try await cluster.kubectl(
                    "get", "configmap", "--namespace", "kube-system", "podmesh-addon-test.yaml"
                ).errors.contains("NotFound")
            }
            try await expect("its object stays", [both[0]])
            try await cluster.change("delete", "configmap", "addon-a")
        }
    }
}
