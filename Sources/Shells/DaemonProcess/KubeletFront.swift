package import HTTP
import NIOHTTP1

/// Stands at a kubelet's own port, where programs for monitoring look for what it knows: a path
/// there is the one below the `proxy` of this machine's Node.
package struct KubeletFront: HTTPRequestReceiver {
    private let front: any HTTPRequestReceiver
    private let root: String

    package init(front: any HTTPRequestReceiver, node: String) {
        self.front = front
        root = "/api/v1/nodes/\(node)/proxy"
    }

    package func receive(_ request: HTTPRequest, _ exchange: HTTPExchange) {
        var request = request
        request.head.uri = root + request.head.uri
        front.receive(request, exchange)
    }
}
