import APIServer
import Base
import Daemon
import JSON
import Kubelet
import Objects
import Raft
import Wire

extension FuzzDecoder {
    static let workerMessage: FuzzDecoder = FuzzDecoder(
        "worker-message", "what a worker sends to a server",
        seeds: {
            let pod: ObjectKey = ObjectKey(.pods, namespace: "default", name: "web")
            let token: TokenRequest = TokenRequest(
                namespace: "default", serviceAccount: "default", audience: "",
                expirationSeconds: 3_600, podName: "web", podUID: "1")
            let requests: [WorkerRequest] = [
                .write(.create(.events, ["reason": "Started"])), .write(.delete(pod, uid: "1")),
                .write(.patch(pod, ["status": ["phase": "Running"]], subresource: "status")),
                .token(token), .barrier, .acknowledge(generation: 2), .leave,
                .review(KubeletAccess(.token("a.b.c"), subresource: "metrics")),
                .review(KubeletAccess(.certificate(user: "u", groups: ["g"]), subresource: "log")),
                .certify(WorkerRequest.PublicKeys(tlsPEM: "key", gossip: [1], serial: 1)),
            ]
            let others: [WorkerMessage] = [
                .hello(session: 1), .held(session: 1, []),
                .poll(session: 1, batches: 2, requests: 3),
            ]
            return (others + requests.map { .request(session: 1, number: 1, $0) })
                .map { FeedCodec.encode($0).bytes } + [LeaseCodec.encode(.request(stamp: 7)).bytes]
        },
        check: { frame in
            LeaseCodec.takes(frame)
                ? .roundTrip(frame, decode: LeaseCodec.decodeWorkerMessage) {
                    LeaseCodec.encode($0).bytes
                }
                : .roundTrip(frame, decode: FeedCodec.decodeWorkerMessage) {
                    FeedCodec.encode($0).bytes
                }
        })
}
