package import APIServer
import Base
import JSON
package import NIOHTTP1

/// The user of a request that one machine passes on to another, in headers that are believed
/// only from a machine's certificate.
package struct ForwardedUser {
    package static let nameHeader = "x-podmesh-user"
    package static let groupHeader = "x-podmesh-group"
    /// The UserInfo as JSON in base64, for its UID and extras, which admission sees too.
    private static let detailsHeader: String = "x-podmesh-user-info"

    package let info: UserInfo

    package init?(_ headers: HTTPHeaders) {
        guard let name = headers.first(name: Self.nameHeader) else { return nil }
        let bytes: [UInt8] = Base64.decode(headers.first(name: Self.detailsHeader) ?? "") ?? []
        let details: JSON = (try? JSON(parsing: bytes)) ?? [:]
        info = UserInfo(
            name: name, groups: headers[Self.groupHeader], uid: details["uid"]?.string ?? "",
            extra: (details["extra"]?.object ?? [:]).map {
                UserInfo.Extra(name: $0.name, values: $0.value.array?.compactMap(\.string) ?? [])
            })
    }

    package static func write(_ user: UserInfo, to headers: inout HTTPHeaders) {
        headers.remove(name: nameHeader)
        headers.remove(name: groupHeader)
        headers.add(name: nameHeader, value: user.name)
        headers.replaceOrAdd(name: detailsHeader, value: Base64.encode(user.json.bytes))
        for group in user.groups { headers.add(name: groupHeader, value: group) }
    }
}
