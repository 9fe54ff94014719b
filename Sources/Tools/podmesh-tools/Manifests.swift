import Foundation
import JSON
import YAML

/// Documents that a user wrote.
enum Manifests {
    static func read(_ path: String) throws -> [JSON] {
        guard let bytes = FileManager.default.contents(atPath: path) else {
            throw CommandFailure(description: "\(path) cannot be read")
        }
        let manifests: [ManifestReader.Manifest]
        do {
            manifests = try ManifestReader.manifests(in: Array(bytes))
        } catch {
            throw CommandFailure(description: error.description(in: path))
        }
        guard !manifests.isEmpty else {
            throw CommandFailure(description: "\(path) holds no objects")
        }
        for manifest in manifests {
            for field in ["apiVersion", "kind"] where manifest.object[field]?.string ?? "" == "" {
                throw CommandFailure(description: "\(path):\(manifest.line): \(field) is not set")
            }
        }
        return manifests.map(\.object)
    }
}
