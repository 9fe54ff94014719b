import APIServer
import Base
import JSON

/// Sends one merge patch until it is acknowledged.
struct Patcher: Client {
    private let request: APIRequest
    var violation: String? { nil }

    init(_ path: String, _ patch: JSON) {
        request = Requests.write(.patch, path, patch, contentType: "application/merge-patch+json")
    }

    mutating func on(_ signal: ClientSignal, _ context: inout ClientContext) -> ClientAction {
        switch signal {
        case .resumed: .send(request)
        case .response(let response) where response.code == 200: .stop
        case .response, .lost, .streamBegan, .streamBytes: .pause(.milliseconds(50))
        }
    }
}
