package import Alerts
import Base
import Foundation
import HTTP
import HostSystem
package import JSON
package import Objects
import ReplicatedStorage

extension AlertLedger {
    private static let field: String = "ledger"

    /// Empty without a ConfigMap, or with one that somebody has damaged.
    package init(_ configMap: JSON?) {
        let text: String = configMap?["data"]?[Self.field]?.string ?? ""
        self = (try? JSONDecoder().decode(Self.self, from: Data(text.utf8))) ?? AlertLedger()
    }

    func write(isNew: Bool) -> ObjectWrite {
        var object: JSON = Self.key.emptyObject
        object["data"] = [Self.field: .string(String(decoding: jsonBytes, as: UTF8.self))]
        return isNew ? .create(.configMaps, object) : .patch(Self.key, object)
    }
}

extension Receiver {
    /// By name.
    package static func all(in secret: JSON?) -> [String: Receiver] {
        (secret?["data"]).stringMap.compactMapValues { text in
            Base64.decode(text).flatMap { try? JSONDecoder().decode(Self.self, from: Data($0)) }
        }
    }

    /// Adds or replaces a receiver, or removes it.
    package static func writes(setting name: String, to receiver: Receiver?) -> [ObjectWrite] {
        let value: JSON = receiver.map { .string(Base64.encode($0.jsonBytes)) } ?? .null
        return [.create(.secrets, secret.emptyObject), .patch(secret, ["data": [name: value]])]
    }
}
