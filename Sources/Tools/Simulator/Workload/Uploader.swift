import APIServer
import Base
import Daemon

/// How the large requests of one user ended.
package final class UploadRecord {
    /// The API responded, even if it denied the request.
    package fileprivate(set) var served: Int = 0
    /// Got 429.
    package fileprivate(set) var rejected: Int = 0
    /// The connection was closed, or the client gave up.
    package fileprivate(set) var lost: Int = 0
}

/// Sends one large request, and does not retry.
struct Uploader: Client {
    let request: APIRequest
    let record: UploadRecord
    var violation: String? { nil }

    mutating func on(_ signal: ClientSignal, _ context: inout ClientContext) -> ClientAction {
        switch signal {
        case .resumed: return .send(request)
        case .response(let response) where response.code == 429: record.rejected += 1
        case .response: record.served += 1
        case .lost, .streamBegan, .streamBytes: record.lost += 1
        }
        return .stop
    }
}

extension World {
    /// Sends `count` requests at once, each just large enough to be heavy work.
    package func upload(as user: FloodUser, count: Int) -> UploadRecord {
        let record = UploadRecord()
        let request = APIRequest(
            .post, FloodUser.path, contentType: "application/json",
            body: Array(repeating: UInt8(ascii: " "), count: HeavyWorkPolicy.bytesMin),
            credential: user.credential)
        for _ in 0..<count { add(Uploader(request: request, record: record)) }
        return record
    }
}
