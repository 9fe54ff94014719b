package import APIServer
package import NIOHTTP1

/// The user of a request that one machine passes on to another, in headers that are believed
/// only from a machine's certificate.
package struct ForwardedUser {
    package static let nameHeader = "x-podmesh-user"
    package static let groupHeader = "x-podmesh-group"

    package let info: UserInfo

    package init?(_ headers: HTTPHeaders) {
        guard let name = headers.first(name: Self.nameHeader) else { return nil }
        info = UserInfo(name: name, groups: headers[Self.groupHeader])
    }

    package static func write(_ user: UserInfo, to headers: inout HTTPHeaders) {
        headers.remove(name: nameHeader)
        headers.remove(name: groupHeader)
        headers.add(name: nameHeader, value: user.name)
        for group in user.groups { headers.add(name: groupHeader, value: group) }
    }
}
