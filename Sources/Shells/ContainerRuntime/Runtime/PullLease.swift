import Base
import GRPCCore
import HostSystem
import NIOConcurrencyHelpers

/// The containerd lease under which an image is pulled.
///
/// containerd records in it what the pull has fetched, which CRI does not show. Unlike the lease
/// that containerd would make itself, it can outlast a cancelled pull.
struct PullLease: Sendable {
    fileprivate static let prefix: String = "podmesh-pull-"
    /// As long as containerd's own.
    private static let lifetime: Span = .minutes(24 * 60)

    let id: String
    private let runtime: RuntimeClient

    /// Nil if the runtime makes none. Leases with equal names are the same.
    init?(named name: String, on runtime: RuntimeClient) async {
        (id, self.runtime) = (Self.prefix + name, runtime)
        runtime.pullLeases.withLockedValue { [id] in _ = $0.insert(id) }
        var request: WireMessage = .texts(id)
        let expiry: WallTime = .now + Self.lifetime
        request.append(3, WireMessage.texts("containerd.io/gc.expire", expiry.rfc3339).bytes)
        do {
            _ = try await runtime.callContainerd("leases.v1.Leases", "Create", request)
        } catch  where (error as? RPCError)?.code != .alreadyExists {
            leave()
            return nil
        } catch {}
    }

    /// Leaves what it holds to a later pull, or to ``RuntimeClient/discardPartialPulls()``.
    func leave() { runtime.pullLeases.withLockedValue { _ = $0.remove(id) } }

    func delete() async {
        // A cancelled task could make no call.
        await Task {
            _ = try? await runtime.callContainerd("leases.v1.Leases", "Delete", .texts(id))
        }.value
        leave()
    }

    func progress() async throws -> PullProgress {
        let held: [WireMessage] =
            try await runtime.callContainerd("leases.v1.Leases", "ListResources", .texts(id))
            .messages(1)
        var names: Set<String> = Set(held.map { $0.text(1) })
        var progress: PullProgress = PullProgress(held: names)
        // A layer that another pull is fetching for both is named only by the manifest.
        for blob in held where blob.text(2) == "content" {
            let info: WireMessage? = try? await runtime.callContainerd(
                "content.v1.Content", "Info", .texts(blob.text(1)))
            let labels: [String: String] = info?.message(1).map(5) ?? [:]
            for digest in labels.values { names.insert("layer-\(digest)") }
            if labels["containerd.io/gc.ref.content.config"] != nil {
                progress.manifest = blob.text(1)
            }
        }
        let downloads: [WireMessage] =
            try await runtime.callContainerd("content.v1.Content", "ListStatuses", WireMessage())
            .messages(1)
        for download in downloads where names.contains(download.text(3)) {
            progress.downloads[download.text(3)] = download.number(4)
        }
        return progress
    }
}

/// Changes whenever a pull receives bytes, or finishes or begins to unpack a layer.
package struct PullProgress: Sendable, Equatable {
    private let held: Set<String>
    /// How far each blob has come.
    fileprivate var downloads: [String: UInt64] = [:]
    /// The digest of the manifest that the registry has sent for this platform.
    fileprivate(set) var manifest: String?

    init(held: Set<String> = []) { self.held = held }

    /// From the registry, and not from another node.
    package var isDownloading: Bool {
        downloads.keys.contains { !$0.hasBytePrefix(PullLease.prefix) }
    }

    /// It has all its bytes. Within one large layer, nothing else shows that it advances.
    package var isUnpacking: Bool {
        downloads.isEmpty && held.contains { $0.hasBytePrefix(ImageInventory.draftPrefix) }
    }
}

extension RuntimeClient {
    /// Frees what pulls have left that were cancelled, or that an earlier daemon began.
    package func discardPartialPulls() async throws {
        for lease in try await callContainerd("leases.v1.Leases", "List", .init()).messages(1) {
            let id: String = lease.text(1)
            guard id.hasBytePrefix(PullLease.prefix),
                pullLeases.withLockedValue({ !$0.contains(id) })
            else { continue }
            var request: WireMessage = .texts(id)
            // Collects the garbage at once.
            request.append(2, 1)
            try await ignoringNotFound {
                _ = try await callContainerd("leases.v1.Leases", "Delete", request)
            }
        }
    }
}
