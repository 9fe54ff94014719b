package import APIResources
import Base
import Daemon
import JSON

extension World {
    /// Has ``webhook`` answer, which takes a moment as over a network.
    func ask(_ call: WebhookCall, _ ticket: Ticket, of machine: VirtualMachine) {
        let answer = DaemonInput.webhookAnswered(ticket, uid: call.uid, webhook(call))
        queue.add(
            .input(machine: machine.number, life: machine.life, answer),
            at: now + random.span(from: .milliseconds(2), to: .milliseconds(30)))
    }
}

/// The answers of webhooks that simulations play.
package enum VirtualWebhook {
    /// Nobody is there.
    package static func refuse(_ call: WebhookCall) -> WebhookAnswer {
        .failed("connection refused")
    }

    /// Converts objects whose versions differ in nothing but that each has its name in `form`.
    package static func convert(_ call: WebhookCall) -> WebhookAnswer {
        guard let request = (try? JSON(parsing: call.body))?["request"],
            let version = request["desiredAPIVersion"]
        else { return .answered(code: 400, body: []) }
        let objects = (request["objects"]?.array ?? []).map { object in
            var object = object
            object["apiVersion"] = version
            object["form"] = version
            return object
        }
        let review: JSON = [
            "kind": "ConversionReview", "apiVersion": "apiextensions.k8s.io/v1",
            "response": [
                "uid": .string(call.uid), "convertedObjects": .array(objects),
                "result": ["status": "Success"],
            ],
        ]
        return .answered(code: 200, body: review.bytes)
    }
}
