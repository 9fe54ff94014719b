import JSON

/// Where a Pod comes from that took another one's place: the annotation `podmesh.io/origin`.
package struct PodOrigin: Sendable, Equatable {
    package static let annotation: String = "podmesh.io/origin"

    /// The name of its predecessor.
    package var pod: String
    /// Where the last predecessor that ran did so.
    package var node: String
    /// What that one ran, by the image in its spec.
    package var digests: [String: String] = [:]
    /// False if the digests are a worker's word. A node then runs one only if its own pull of the
    /// tag has given the same.
    package var isTrusted: Bool
    /// The node that the Pod was created for, if any.
    package var target: String?

    /// The origin of a successor of this Pod.
    package init(after predecessor: Pod, isOnWorker: Bool = true) {
        // A container that has not run passes on the digest that it has inherited.
        isTrusted =
            !isOnWorker && (predecessor.origin?.isTrusted != false || predecessor.hasRunAllImages)
        pod = predecessor.name
        let earlier: PodOrigin? = predecessor.phase == "Pending" ? predecessor.origin : nil
        node = earlier?.node ?? predecessor.nodeName ?? ""
        for image in predecessor.images { digests[image.name] = image.digest }
    }

    fileprivate init?(_ text: String) {
        guard let json = try? JSON(parsing: Array(text.utf8)), let pod = json["pod"]?.string,
            let node = json["node"]?.string
        else { return nil }
        (self.pod, self.node) = (pod, node)
        let reported: [String: String] = json["reportedDigests"].stringMap
        isTrusted = reported.isEmpty
        digests = isTrusted ? json["digests"].stringMap : reported
        target = json["target"]?.string
    }

    fileprivate var text: String {
        var json: JSON = ["pod": .string(pod), "node": .string(node)]
        // Kubelets before 0.17 run whatever `digests` names.
        let field: String = isTrusted ? "digests" : "reportedDigests"
        for (image, digest) in digests.sorted(by: <) {
            json[path: [field, image]] = .string(digest)
        }
        json["target"] = target.map(JSON.string)
        return json.text
    }
}

extension Pod {
    package var origin: PodOrigin? {
        json["metadata"]?["annotations"]?[PodOrigin.annotation]?.string.flatMap { PodOrigin($0) }
    }

    package func with(origin: PodOrigin?) -> Pod {
        guard let origin else { return self }
        var pod: Pod = self
        pod.json[path: ["metadata", "annotations", PodOrigin.annotation]] = .string(origin.text)
        return pod
    }
}
