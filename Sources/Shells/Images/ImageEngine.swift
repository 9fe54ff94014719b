import Base
import Foundation
import HostSystem
import ImagePlan

/// Docker or Podman on this machine.
struct ImageEngine {
    let title: String
    private let command: [String]

    /// The one that has the image. Podman keeps each user's images apart, so that of the user who
    /// has run sudo counts too.
    init(having name: String) throws(ImageError) {
        var engines: [ImageEngine] = [.init("Docker", ["docker"]), .init("Podman", ["podman"])]
        if let user = ProcessInfo.processInfo.environment["SUDO_USER"], user != "root" {
            let words: [String] = ["env", "--chdir=/", "runuser", "--user", user, "--", "podman"]
            engines.append(ImageEngine("\(user)'s Podman", words))
        }
        engines.removeAll { Programs.path(of: $0.command.last ?? "") == nil }
        let found: [(engine: ImageEngine, id: String)] = engines.compactMap { engine in
            engine.id(of: name).map { (engine, $0) }
        }
        let advice: String = "\"docker save \(name) | sudo podmesh images push \(name) --file -\""
        guard let first = found.first else {
            let asked: String = engines.map(\.title).joined(separator: " or ")
            throw ImageError(
                (engines.isEmpty
                    ? "this machine has neither Docker nor Podman"
                    : "found no image \(name) in \(asked)")
                    + "; name an archive with --file, or pipe one in, as in \(advice)")
        }
        guard found.allSatisfy({ $0.id == first.id }) else {
            throw ImageError(
                "\(found.map(\.engine.title).joined(separator: " and ")) have different images "
                    + "named \(name); pipe one in, as in \(advice)")
        }
        self = first.engine
    }

    private init(_ title: String, _ command: [String]) {
        (self.title, self.command) = (title, command)
    }

    private func id(of name: String) -> String? {
        let words: [String] = command + ["image", "inspect", "--format", "{{.Id}}", name]
        return (try? SystemCommand.run(words[0], Array(words.dropFirst())))?
            .firstMatch(of: /[0-9a-f]{64}/).map { String($0.0) }
    }

    /// The command that writes the image's archive.
    func saving(_ name: String) -> [String] { command + ["save", name] }
}
