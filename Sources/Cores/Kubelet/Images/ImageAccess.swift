import Base
import JSON
import Objects

/// Which logins an image was pulled with. A Pod that has none of them pulls it again, and so has
/// the registry say whether it may, before it runs what another Pod's login brought
/// (`KubeletEnsureSecretPulledImages`). Images that were imported, or that the registry gave
/// without a login, are for every Pod. A pushed one is only for those that its record leads to it.
///
/// It outlives the daemon in a file beside the Pods' folders.
struct ImageAccess: Sendable, Equatable {
    enum Book: Sendable, Equatable {
        case unread
        case reading(Ticket)
        case read
    }

    var book = Book.unread
    /// The file that is being written; what is noted meanwhile goes into the next one.
    fileprivate var writing: Ticket?
    fileprivate var isUnwritten = false
    /// By the image's ID, as ``PullCredentials/secrets(for:pod:sources:)`` names them.
    private(set) var secrets: [String: Set<String>] = [:]

    /// A file this long is no longer one of ours.
    static let bytesMax = 1 << 24
    /// Stands in for the Secrets of a Pod or a warm image that a ``PushedImage`` entitles.
    static let byRecord: Set<String> = ["pushed"]
    private static let imagesMax = 1_000
    private static let secretsMax = 64

    static func path(_ configuration: KubeletConfiguration) -> String {
        "\(configuration.podRoot).images"
    }

    func allows(_ image: ImageState, to holder: Set<String>) -> Bool {
        if holder == Self.byRecord { return true }
        if image.tags.isEmpty, !image.repoDigests.isEmpty,
            image.repoDigests.allSatisfy(PushedImage.isReference)
        {
            return false
        }
        guard !secrets.isEmpty else { return true }
        // A failed pull leaves its name reserved, which must not lock an imported archive.
        let names: Set<String> = image.isImported ? [image.id] : image.names
        return names.allSatisfy { secrets[$0]?.isDisjoint(with: holder) != true }
    }

    /// Restricts an image by its name before it is pulled: the result of that pull may get lost.
    mutating func reserve(_ name: String, for used: Set<String>) {
        guard !used.isEmpty, used != Self.byRecord, secrets[name] == nil else { return }
        // Open to nobody, as the registry has not accepted these logins yet.
        (secrets[name], isUnwritten) = ([], true)
    }

    /// - Parameter used: the Secrets whose logins were tried; none when there were none.
    mutating func notePull(of pulled: ImageState, with used: Set<String>) {
        guard used != Self.byRecord else { return }
        let image: String = pulled.id
        for name in pulled.repoDigests + pulled.tags { secrets[name] = nil }
        guard !used.isEmpty else {
            secrets[image] = nil
            return
        }
        // Secrets come anew with each namespace. Those that are forgotten ask the registry again.
        let known = secrets[image] ?? []
        secrets[image] = known.count < Self.secretsMax ? known.union(used) : used
    }

    /// Forgets images that are gone, once there are many. One that was pulled while the list was
    /// made may not be in it, so it is not done each time.
    mutating func keepOnly(_ present: Set<String>) {
        guard secrets.count > Self.imagesMax else { return }
        secrets = secrets.filter { present.contains($0.key) }
    }

    var document: [UInt8] {
        var object = JSONObject([])
        for image in secrets.keys.sorted() {
            object[image] = .array((secrets[image] ?? []).sorted().map { .string($0) })
        }
        return JSON.object(object).bytes
    }

    /// Takes what an earlier daemon wrote; anything else is as if nothing had been pulled.
    mutating func read(_ bytes: [UInt8]) {
        book = .read
        guard let members = (try? JSON(parsing: bytes))?.object else { return }
        for member in members {
            secrets[member.name] = Set((member.value.array ?? []).compactMap(\.string))
        }
    }
}

extension KubeletCore {
    /// Whether it is known who may use which image; asks for it the first time.
    mutating func knowsImageAccess(_ out: inout Outbox<KubeletEffect>) -> Bool {
        switch imageAccess.book {
        case .read: return true
        case .reading: return false
        case .unread:
            let ticket = tickets.next()
            imageAccess.book = .reading(ticket)
            out.append(
                .runtime(
                    ticket,
                    .readTail(path: ImageAccess.path(configuration), limit: ImageAccess.bytesMax)))
            return false
        }
    }

    /// True when the ticket was that of the file.
    mutating func onImageAccess(
        _ ticket: Ticket, _ result: Result<RuntimeResponse, RuntimeError>,
        _ out: inout Outbox<KubeletEffect>
    ) -> Bool {
        if ticket == imageAccess.writing {
            imageAccess.writing = nil
            // What a full disk refused is written after the next look at the images.
            if case .failure = result { imageAccess.isUnwritten = true } else { writeAccess(&out) }
            return true
        }
        guard imageAccess.book == .reading(ticket) else { return false }
        if case .success(.bytes(let bytes)) = result {
            imageAccess.read(bytes)
        } else {
            imageAccess.read([])
        }
        return true
    }

    /// A power cut just after a pull would otherwise leave a private image open to every Pod.
    mutating func reserveImages(
        _ pulls: [(image: String, secrets: Set<String>)], _ out: inout Outbox<KubeletEffect>
    ) {
        for pull in pulls {
            imageAccess.reserve(ImageReference.listed(pull.image), for: pull.secrets)
        }
        writeAccess(&out)
    }

    mutating func notePulls(
        _ pulls: [(image: ImageState, secrets: Set<String>)], _ now: Instant,
        _ out: inout Outbox<KubeletEffect>
    ) {
        // The leader chooses standby nodes by what Nodes list.
        for pull in pulls where !node.images.contains(where: { $0.names == pull.image.names }) {
            images.nextAt = now
        }
        let before = imageAccess.secrets
        for pull in pulls { imageAccess.notePull(of: pull.image, with: pull.secrets) }
        guard imageAccess.secrets != before else { return }
        imageAccess.isUnwritten = true
        writeAccess(&out)
    }

    /// One file after the other, so that the newest is the last.
    mutating func writeAccess(_ out: inout Outbox<KubeletEffect>) {
        guard imageAccess.isUnwritten, imageAccess.writing == nil else { return }
        let ticket = tickets.next()
        imageAccess.writing = ticket
        imageAccess.isUnwritten = false
        let file = PreparationStep.record(
            path: ImageAccess.path(configuration), content: imageAccess.document)
        out.append(.runtime(ticket, .prepare([file])))
    }
}
