import Base
import Foundation
import HostSystem
import JSON
import YAML

/// The named entries of kubeconfig files. Errors name fields and never quote their values.
struct KubeconfigFiles {
    /// A cluster, user or context.
    struct Entry {
        let json: JSON
        fileprivate let path: String
        fileprivate let title: String

        /// Nil for an empty text, too.
        subscript(field: String) -> String? {
            json[field]?.string.flatMap { $0.isEmpty ? nil : $0 }
        }

        /// The bytes in `FIELD-data`, or in the file that `FIELD` names.
        func contents(_ field: String) throws(ShellError) -> [UInt8]? {
            if let text = self[field + "-data"] {
                guard let bytes = Base64.decode(text.filter { !$0.isWhitespace }) else {
                    throw error("\(field)-data is not Base64")
                }
                return bytes
            }
            guard let name = self[field] else { return nil }
            let directory: URL = URL(fileURLWithPath: path).deletingLastPathComponent()
            let file: String = name.hasBytePrefix("/") ? name : "\(directory.path)/\(name)"
            do {
                return try SystemFile.bytes(of: file)
            } catch {
                throw self.error("\(field): \(error)")
            }
        }

        func reject(_ fields: [String], _ advice: String) throws(ShellError) {
            let unset: [JSON] = [.null, false, ""]
            for field in fields where !unset.contains(json[field] ?? .null) {
                throw error("the dashboard does not support \(field); \(advice)")
            }
        }

        func error(_ message: String) -> ShellError {
            ShellError(.badRequest, "read \(title) of the kubeconfig \(path)", underlying: message)
        }
    }

    private let paths: [String]
    private var files: [(path: String, json: JSON)] = []

    /// Of several files, those that do not exist are skipped.
    init(paths: [String]) throws(ShellError) {
        self.paths = paths
        for path in paths where FileManager.default.fileExists(atPath: path) {
            do {
                files.append((path, try YAMLBody.json(SystemFile.bytes(of: path))))
            } catch {
                let reason: String? = (error as? YAMLBody.Malformed)?.description(in: path)
                throw ShellError(
                    .badRequest, "read the kubeconfig", underlying: reason ?? "\(error)")
            }
        }
        guard !files.isEmpty else {
            throw error("no such file; set KUBECONFIG or pass --kubeconfig")
        }
    }

    var currentContext: String? {
        files.compactMap { $0.json["current-context"]?.string }.first { !$0.isEmpty }
    }

    /// - Parameter kind: `cluster`, `user` or `context`.
    func entry(_ kind: String, named name: String?) throws(ShellError) -> Entry {
        guard let name else { throw error("the context names no \(kind); add one") }
        for (path, json) in files {
            let items: [JSON] = json[kind + "s"]?.array ?? []
            guard let item = items.first(where: { $0["name"]?.string == name }) else { continue }
            return Entry(json: item[kind] ?? [:], path: path, title: "the \(kind) \"\(name)\"")
        }
        throw error("there is no \(kind) \"\(name)\"; see \"kubectl config view\"")
    }

    func error(_ message: String) -> ShellError {
        ShellError(
            .badRequest, "read the kubeconfig \(paths.joined(separator: ":"))", underlying: message)
    }
}
