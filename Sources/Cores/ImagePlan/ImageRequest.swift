import Base
import JSON
package import Objects
package import Store
import StoreViews

/// What a node asks another about an image.
package struct ImageRequest: Sendable, Codable {
    package enum Action: Sendable, Equatable, Codable {
        /// An ``ImageOffer``.
        case offer
        /// The bytes of one of the offer's blobs.
        case blob(digest: String)
        /// A ``PullTurns/Verdict``. Without `isPresent`, it names all nodes that list the image.
        case turn(PullTurns.Report, isPresent: Bool)
        /// Has a server keep a pushed image. The response is a line of ``HoldProgress`` at a time.
        case hold
        /// The digests of the pushed images that a server keeps.
        case held
    }

    package var action: Action
    /// As Nodes list it.
    package let image: String
    /// The node that the server is to ask in turn; nil for itself.
    package var node: String?
    /// Nil for all.
    package var architecture: String?
    /// The namespace and the name of the Pod that needs the image.
    package private(set) var pod: [String] = []
    /// Of the logins that the node would show the registry; see ``ImageOffer/token(for:logins:)``.
    package var tokens: [String] = []

    package init(_ action: Action, about image: String = "", for pod: ObjectKey? = nil) {
        (self.action, self.image) = (action, image)
        if let pod { self.pod = [pod.namespace, pod.name] }
    }

    /// Nil for an image of a registry.
    package var pushedDigest: String? {
        PushedImage.isReference(image) ? ImageReference.digest(image) : nil
    }

    /// What the node that has the image is told. That may be a worker, which must learn no token.
    package var forSource: ImageRequest {
        var request: ImageRequest = ImageRequest(action, about: image)
        request.architecture = architecture
        return request
    }

    /// A worker may ask only about the images of a Pod that is bound to it, and about its warm
    /// images. It creates mirror Pods itself, so they count for nothing.
    ///
    /// It gets no list of a registry image's blobs. By naming a layer, it shows that the registry
    /// has given it the manifest, which may depend on its address as well as on its login.
    package func isAllowed(toWorker worker: String, in snapshot: Snapshot) -> Bool {
        guard action != .hold, action != .held, action != .offer || pushedDigest != nil,
            Node.runnableArchitectures[architecture ?? ""] != nil
        else { return false }
        guard pod.count == 2 else {
            let list: JSON? = snapshot[WarmImageList.key(ofNode: worker)]?.parseObject()
            return WarmImageList(list ?? [:]).images.values.joined()
                .contains { $0.reference == image }
        }
        guard let json = snapshot[ObjectKey(.pods, namespace: pod[0], name: pod[1])]?.parseObject(),
            case let user = Pod(json), user.nodeName == worker, !user.isFinished,
            user.metadata.annotations["kubernetes.io/config.mirror"] == nil
        else { return false }
        return user.imageNames.contains { name in
            let record: JSON? = snapshot[PushedImage.key(of: name, in: pod[0])]?.parseObject()
            if let record { return PushedImage(record).reference == image }
            return !PushedImage.isReference(name) && ImageReference.listed(name) == image
        }
    }
}

/// What a node has of an image.
package struct ImageOffer: Sendable, Codable {
    /// Which nodes a token lets copy the image.
    package enum Audience: String, Sendable, Codable {
        case all
        /// The pull may have used a login that the token does not cover.
        case servers
    }

    package let blobs: [ImageBlob]
    /// By the tokens of the logins with which the registry has given it out.
    package let grants: [String: Audience]

    private static let blobsMax: Int = 4_096

    package init(blobs: [ImageBlob], grants: [String: Audience] = [:]) {
        (self.blobs, self.grants) = (blobs, grants)
    }

    /// - Parameter logins: the Pod's, and the node's own for that registry.
    package static func token(for image: String, logins: [[String]]) -> String {
        let parts: [[String]] = [[ImageReference.repository(image)]] + logins
        return SHA2.digest256(JSON.array(parts.map { .array($0.map(JSON.string)) }).bytes)
            .hexadecimal
    }

    package var isValid: Bool { blobs.count <= Self.blobsMax && blobs.allSatisfy(\.isValid) }

    /// A manifest or a configuration would tell a worker the layers' digests.
    package func blob(_ digest: String, for request: ImageRequest, ofWorker isWorker: Bool)
        -> ImageBlob?
    {
        blobs.first {
            $0.digest == digest
                && (!isWorker || request.pushedDigest != nil || $0.mediaType.containsBytes(".tar"))
        }
    }

    package func admits(_ request: ImageRequest, ofWorker isWorker: Bool) -> Bool {
        request.pushedDigest != nil
            || request.tokens.contains { grants[$0] == .all || (grants[$0] != nil && !isWorker) }
    }
}

package struct HoldProgress: Sendable, Codable {
    package var bytes: Int64 = 0
    package var isDone: Bool = false
    package var failure: String?

    package init() {}
}

extension Snapshot {
    /// Leaves out records that somebody has spoilt by hand.
    package var pushedImages: [PushedImage] {
        let namespace: String = PushedImage.recordNamespace
        return list(.namespace(group: "", resource: "configmaps", namespace: namespace))
            .filter { PushedImage.isRecord(namespace: namespace, name: $0.key.name) }
            .compactMap { $0.document.parseObject() }.map(PushedImage.init)
            .filter { ImageBlob.isDigest($0.digest) }
    }

    /// The nodes of an architecture that list an image, servers first.
    package func nodes(listing image: String, architecture: String) -> [String] {
        let nodes: [Node] = documents(.nodes)
            .filter { String(decoding: $0.bytes, as: UTF8.self).containsBytes(image) }
            .compactMap { $0.parseObject() }.map(Node.init)
            .filter { $0.architecture == architecture && $0.lists(image) }
        return (nodes.filter { !$0.isWorker } + nodes.filter(\.isWorker)).map(\.name)
    }
}

extension Node {
    fileprivate func lists(_ image: String) -> Bool {
        (json["status"]?["images"]?.array ?? []).contains { $0["names"].strings.contains(image) }
    }
}
