import Base
import ImagePlan
import JSON
import Objects
import Store
import StoreViews
import Testing

/// What a worker gets.
@Suite struct ImageRequestTests {
    private static let digest = "sha256:" + String(repeating: "1", count: 64)
    private static let pushed = PushedImage.reference(to: digest)
    private static let hub = "docker.io/library/shop:latest"
    private static let blob = ImageRequest.Action.blob(digest: digest)
    private var store = StoreCore()

    init() {
        let record = PushedImage(
            "shop", in: ObjectMeta(["name": "own"]), digest: Self.digest, bytes: 1, pushedTo: "a")
        put(record.key, record.json)
    }

    private mutating func put(_ key: ObjectKey, _ json: JSON) {
        let revision = Revision(store.revision.number + 1)
        let document = Document(bytes: json.bytes, createRevision: revision, modRevision: revision)
        _ = store.merge([(Key(key), document)], revision: revision, index: revision.number)
    }

    /// Which of the two images the worker gets for such a Pod.
    private mutating func images(
        in namespace: String = "own", named name: String = "shop",
        _ change: (inout JSON) -> Void = { _ in }
    ) -> [String] {
        var pod: JSON = ["spec": ["nodeName": "w", "containers": [["image": .string(name)]]]]
        change(&pod)
        let key = ObjectKey(.pods, namespace: namespace, name: "pod")
        put(key, pod)
        return [Self.pushed, Self.hub].filter { allows(Self.blob, $0, for: key) }
    }

    private func allows(_ action: ImageRequest.Action, _ image: String, for pod: ObjectKey? = nil)
        -> Bool
    {
        var request = ImageRequest(action, about: image, for: pod)
        request.architecture = "amd64"
        return request.isAllowed(toWorker: "w", in: store.snapshot)
    }

    @Test mutating func `a Pod entitles to what its name stands for in its namespace`() {
        #expect(images() == [Self.pushed])
        #expect(!allows(.hold, Self.pushed, for: ObjectKey(.pods, namespace: "own", name: "pod")))
        #expect(images(in: "other") == [Self.hub])
        #expect(images(named: "shop:2") == [])
        #expect(images(in: "other", named: Self.pushed) == [])
    }

    @Test mutating func `a mirror Pod, a finished one and another node's entitle to nothing`() {
        #expect(
            images { $0["metadata"] = ["annotations": ["kubernetes.io/config.mirror": ""]] } == [])
        #expect(images { $0["status"] = ["phase": "Succeeded"] } == [])
        #expect(images { $0["spec"]?["nodeName"] = "other" } == [])
    }

    @Test mutating func `without a Pod, only its own warm images do`() {
        let image = WarmImage(reference: Self.hub, sizeBytes: 1, namespace: "own", pullSecrets: [])
        put(WarmImageList.key(ofNode: "other"), WarmImageList.patch([image], of: "uid"))
        #expect(!allows(Self.blob, Self.hub))
        put(WarmImageList.key(ofNode: "w"), WarmImageList.patch([image], of: "uid"))
        #expect(allows(Self.blob, Self.hub) && !allows(Self.blob, Self.pushed))
    }

    @Test mutating func `only the registry tells a worker an image's layers`() {
        #expect(images(in: "other") == [Self.hub])
        #expect(!allows(.offer, Self.hub, for: ObjectKey(.pods, namespace: "other", name: "pod")))
        let request = ImageRequest(Self.blob, about: Self.hub)
        let kinds = ["index.v1+json", "manifest.v1+json", "config.v1+json", "layer.v1.tar+gzip"]
        let given = kinds.filter {
            let blob = ImageBlob(
                mediaType: "application/vnd.oci.image.\($0)", digest: Self.digest, size: 1)
            return ImageOffer(blobs: [blob]).blob(Self.digest, for: request, ofWorker: true) != nil
        }
        #expect(given == ["layer.v1.tar+gzip"])
    }

    @Test func `a copy takes the login that the registry has accepted`() {
        func request(_ image: String, _ password: String) -> ImageRequest {
            var request = ImageRequest(.offer, about: Self.hub)
            request.tokens = [ImageOffer.token(for: image, logins: [["user", password]])]
            return request
        }
        let own = request(Self.hub, "right")
        var offer = ImageOffer(blobs: [], grants: [own.tokens[0]: .all])
        #expect(offer.admits(own, ofWorker: true) && own.forSource.tokens.isEmpty)
        #expect(!offer.admits(request(Self.hub, "wrong"), ofWorker: true))
        #expect(!offer.admits(request("other", "right"), ofWorker: false))
        offer = ImageOffer(blobs: [], grants: [own.tokens[0]: .servers])
        #expect(offer.admits(own, ofWorker: false) && !offer.admits(own, ofWorker: true))
    }

    @Test(arguments: [("sha256:../../x", 1), (digest, -1), (digest, .max)] as [(String, Int64)])
    func `an offer with a malformed blob is rejected`(digest: String, size: Int64) {
        #expect(!ImageOffer(blobs: [ImageBlob(mediaType: "", digest: digest, size: size)]).isValid)
    }
}
