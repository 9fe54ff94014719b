import APIServer
import HTTP
import NIOHTTP1
import Testing

@Suite struct ForwardedUserTests {
    @Test func `the next server sees the whole user, and nothing that the client has claimed`() {
        let bound = UserInfo(
            name: "a", groups: ["g"], uid: "1", extra: [.init(name: "k/K", values: ["x", "é"])])
        var headers = HTTPHeaders()
        for user in [bound, UserInfo(name: "b")] {
            ForwardedUser.write(user, to: &headers)
            #expect(ForwardedUser(headers)?.info == user)
        }
    }
}
