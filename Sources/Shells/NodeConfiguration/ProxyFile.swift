import Base
import Foundation

/// `proxy.env`, as people write such files for a shell, systemd or Docker. The message of a
/// mistake never has the value, which may hold a password.
struct ProxyFile {
    /// By the names in capitals.
    private(set) var values: [String: String] = [:]
    private(set) var mistakes: [ConfigurationError] = []

    init(_ path: String) {
        let data: Data = FileManager.default.contents(atPath: path) ?? Data()
        let lines: [Substring] = String(decoding: data.withoutByteOrderMark, as: UTF8.self)
            .splitBytes(separator: "\n", omittingEmptySubsequences: false)
        for (index, line) in lines.enumerated() {
            let text: String = line.trimmingCharacters(in: .whitespacesAndNewlines)
            guard !text.isEmpty, !text.hasBytePrefix("#"), let message = read(text) else {
                continue
            }
            mistakes.append(
                ConfigurationError(file: path, line: index + 1, column: nil, message: message))
        }
    }

    /// Returns what is wrong with the line.
    private mutating func read(_ line: String) -> String? {
        // A shell script may export its variables after it has set them.
        guard line.wholeMatch(of: /export(?:\s+\w+)+/) == nil else { return nil }
        guard let (_, key, rest) = line.wholeMatch(of: /(?:export\s+)?(\w+)\s*=(.*)/)?.output,
            case let name = key.uppercased(), ProxyEnvironment.names.contains(name)
        else { return "expected HTTP_PROXY=, HTTPS_PROXY= or NO_PROXY=" }
        let value: String
        if let quoted = rest.wholeMatch(of: /\s*(?:"([^"]*)"|'([^']*)')\s*(?:#.*)?/) {
            value = quoted.1.map(expanded) ?? String(quoted.2 ?? "")
        } else if rest.prefixMatch(of: /\s*["']/) != nil {
            return "the quotes of \(name) must enclose its whole value, on one line"
        } else {
            value = expanded(
                rest[..<(rest.firstMatch(of: /\s#/)?.range.lowerBound ?? rest.endIndex)])
        }
        values[name] = value
        guard value.firstMatch(of: /\s\w+=|\\$/) == nil else {
            return "write each variable on one line of its own"
        }
        return name == "NO_PROXY" ? Self.fault(ofHosts: value) : Self.fault(ofURL: value, name)
    }

    /// Replaces references to earlier lines. Any other `$` may be part of a password.
    private func expanded(_ text: Substring) -> String {
        String(text).replacing(/\$(?:\{(\w+)\}|(\w+))/) { match -> String in
            let name: String = (match.1 ?? match.2 ?? "").uppercased()
            return values[name] ?? (name == "NO_PROXY" ? "" : String(match.0))
        }
    }

    private static func fault(ofURL value: String, _ name: String) -> String? {
        let url: Regex<Substring> =
            #/
            (?: (?:https?|socks5h?):// )?
            (?: (?: [a-z0-9._~!$&'()*+,;=:@\-] | %[0-9a-f]{2} )* @ )?
            (?: [\w.\-]+ | \[ [0-9a-f:.]+ \] ) (?: :[0-9]{1,5} )? /?
            /#
        let text: String = value.trimmingCharacters(in: .whitespaces).lowercased()
        guard !text.isEmpty, text.wholeMatch(of: url) == nil else { return nil }
        return "\(name) must be one URL such as http://USER:PASSWORD@HOST:PORT, with special "
            + "characters in the password percent-encoded"
    }

    private static func fault(ofHosts value: String) -> String? {
        let hosts: [Substring] = ProxyEnvironment.normalized(value, of: "NO_PROXY")
            .splitBytes(separator: ",")
        let host: Regex<Substring> = #/\*|(?:\*\.)?[\w.:\[\]\-]+(?:/[0-9]{1,3})?/#
        return hosts.firstIndex { $0.wholeMatch(of: host) == nil }.map {
            "entry \($0 + 1) of NO_PROXY must be a host, a domain such as .example.com, or a range "
                + "such as 10.0.0.0/8"
        }
    }
}
