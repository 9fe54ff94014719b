import DaemonProcess
import NIOHTTP1
import Testing

@Suite("headers of proxied requests")
struct ProxiedHeadersTests {
    @Test("a server behind the API does not learn how the client proved who it is")
    func credentials() {
        let headers: HTTPHeaders = [
            "Host": "cluster:6443", "Accept": "text/html", "Authorization": "Bearer secret",
            "Impersonate-User": "jane", "Impersonate-Group": "a", "Impersonate-Uid": "1",
            "Impersonate-Extra-Scopes": "view", "IMPERSONATE-EXTRA-acme.com%2Fproject": "p",
            "X-Podmesh-User": "jane", "Cookie": "a=b", "X-Remote-User": "jane",
            "x-remote-group": "system:masters", "X_Remote_Extra-Scopes": "all",
        ]
        #expect(headers.forProxiedServer == ["Accept": "text/html", "Cookie": "a=b"])
    }
}
