package import Base
import Foundation

/// The tz database of the machine, as Debian's package tzdata installs it. Each zone is read when
/// somebody asks for it: all of them would cost a start of the daemon half a second.
package enum ZoneFolder {
    /// Without the folder only UTC is known.
    package static let zones = TimeZones { name in
        // Users choose the name, and it must not lead out of the folder.
        guard name.utf8.allSatisfy(isPartOfName),
            let bytes = FileManager.default.contents(atPath: "/usr/share/zoneinfo/\(name)")
        else { return nil }
        return try? ZoneRules(Array(bytes))
    }

    private static func isPartOfName(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "/"), UInt8(ascii: "_"),
            UInt8(ascii: "+"), UInt8(ascii: "-"):
            true
        default: false
        }
    }
}
