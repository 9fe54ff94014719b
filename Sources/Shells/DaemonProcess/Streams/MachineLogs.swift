import Base
import ContainerRuntime
import Daemon
import Foundation
import HTTP
import HostSystem
import NIOCore
import Objects

/// The machine's own logs, as a kubelet shows them to whoever may proxy to its Node: folders as
/// pages of links, files as they are (`/logs/`).
package struct MachineLogs: Sendable {
    /// What a path names.
    package enum Answer: Equatable, Sendable {
        case page(String)
        case file(path: String)
        /// A folder's links need the slash at the end of its address.
        case slashIsMissing
        case nothing
    }

    private let root: String

    package init(root: String = "/var/log") { self.root = root }

    /// - Parameter path: percent-encoded, below the root.
    package func answer(_ path: String) -> Answer {
        guard let decoded = path.removingPercentEncoding, !decoded.utf8.contains(0) else {
            return .nothing
        }
        let base = URL(fileURLWithPath: root).resolvingSymlinksInPath().path
        let place = URL(fileURLWithPath: root + "/" + decoded).resolvingSymlinksInPath().path
        // Neither dots nor links lead out.
        guard place == base || place.hasBytePrefix(base + "/") else { return .nothing }
        var isFolder: ObjCBool = false
        guard FileManager.default.fileExists(atPath: place, isDirectory: &isFolder) else {
            return .nothing
        }
        guard isFolder.boolValue else {
            let type = try? FileManager.default.attributesOfItem(atPath: place)[.type]
            return type as? FileAttributeType == .typeRegular ? .file(path: place) : .nothing
        }
        return path.hasByteSuffix("/") ? .page(page(of: place)) : .slashIsMissing
    }

    private func page(of folder: String) -> String {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        let links = names.sorted().map { name in
            var isFolder: ObjCBool = false
            let isThere = FileManager.default.fileExists(
                atPath: "\(folder)/\(name)", isDirectory: &isFolder)
            let shown = isThere && isFolder.boolValue ? name + "/" : name
            let address = shown.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed) ?? ""
            return "<a href=\"\(Self.escaped(address))\">\(Self.escaped(shown))</a>\n"
        }
        return "<!doctype html>\n<meta name=\"viewport\" content=\"width=device-width\">\n<pre>\n"
            + links.joined() + "</pre>\n"
    }

    private static func escaped(_ text: String) -> String {
        text.replacingOccurrences(of: "&", with: "&amp;")
            .replacingOccurrences(of: "<", with: "&lt;")
            .replacingOccurrences(of: ">", with: "&gt;")
            .replacingOccurrences(of: "\"", with: "&#34;")
    }
}

extension ContainerStreams {
    /// Answers with a file or folder of the machine's logs.
    func sendMachineLogs(_ path: String, to client: DaemonShell.ClientExchange) {
        let exchange = client.exchange
        jobs.add { [self] in
            do {
                let answer = try await onBlockingThread { MachineLogs().answer(path) }
                try await send(answer, for: path, exchange)
            } catch {
                exchange.fail("unable to read the log: \(error)")
            }
        }
    }

    private func send(
        _ answer: MachineLogs.Answer, for path: String, _ exchange: HTTPExchange
    ) async throws {
        switch answer {
        case .nothing:
            exchange.respond(
                code: 404, headers: [("content-type", "text/plain; charset=utf-8")],
                body: Array("404 page not found\n".utf8))
        case .slashIsMissing:
            let name = path.splitBytes(separator: "/").last ?? ""
            exchange.respond(code: 301, headers: [("location", "\(name)/")], body: [])
        case .page(let text):
            exchange.respond(
                code: 200, headers: [("content-type", "text/html; charset=utf-8")],
                body: Array(text.utf8))
        case .file(let path): try await send(file: path, to: exchange)
        }
    }

    private func send(file path: String, to exchange: HTTPExchange) async throws {
        let file = try await onBlockingThread { try LogFile(path: path) }
        exchange.beginStream(code: 200, headers: [("content-type", "text/plain; charset=utf-8")])
        var offset = 0
        while exchange.channel.isActive {
            let start = offset
            let piece = try await onBlockingThread { try file.read(at: start) }
            guard !piece.isEmpty else { break }
            offset += piece.count
            exchange.write(piece)
            try await drain(exchange)
        }
        exchange.endStream()
    }
}
