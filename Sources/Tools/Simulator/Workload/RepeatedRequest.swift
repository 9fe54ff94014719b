import APIServer
import Base

/// Sends one request until it is acknowledged.
struct RepeatedRequest: Client {
    let request: APIRequest
    var violation: String? { nil }

    mutating func on(_ signal: ClientSignal, _ context: inout ClientContext) -> ClientAction {
        switch signal {
        case .resumed: .send(request)
        case .response(let response) where response.code == 200: .stop
        case .response, .lost, .streamBegan, .streamBytes: .pause(.milliseconds(50))
        }
    }
}
