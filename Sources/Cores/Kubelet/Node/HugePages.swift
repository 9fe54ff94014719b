import APISchema
import Base
import JSON
import Objects

/// An amount of memory in huge pages of one size: what a machine has set aside, or what a Pod or
/// container may use of it.
package struct HugePages: Sendable, Equatable {
    /// Of one page.
    package let pageBytes: Int64
    package let bytes: Int64

    package init(pageBytes: Int64, bytes: Int64) {
        self.pageBytes = pageBytes
        self.bytes = bytes
    }

    static let resourcePrefix = "hugepages-"

    /// Such as `hugepages-2Mi`.
    var resource: String { Self.resourcePrefix + Self.text(pageBytes) }

    /// As a Node tells its capacity.
    var amount: String { Self.text(bytes) }

    /// Such as `2MB`: the size as the files of control groups and CRI name it.
    package var kernelName: String {
        for (unit, shift) in [("GB", 30), ("MB", 20)] where pageBytes >= 1 << shift {
            return "\(pageBytes >> shift)\(unit)"
        }
        return "\(pageBytes >> 10)KB"
    }

    private static func text(_ bytes: Int64) -> String {
        Amount(Quantity(milli: min(bytes, .max / 1_000) * 1_000), .binary).description
    }

    /// The resources of huge pages that a Pod asks for, sorted.
    static func resources(of pod: Pod) -> [String] {
        pod.totalLimits.names.filter { $0.hasBytePrefix(resourcePrefix) }
    }

    /// The size of the pages in an emptyDir of the medium `HugePages` or `HugePages-SIZE`
    /// (`getPageSizeMountOption`).
    static func pageBytes(
        ofMedium medium: String, in pod: Pod
    ) throws(ConfigurationError) -> Int64 {
        let named = Quantity(String(medium.dropFirstBytes("HugePages-".utf8.count)))
        let sizes = Set(
            resources(of: pod).compactMap {
                Quantity(String($0.dropFirstBytes(resourcePrefix.utf8.count)))
            }
        ).filter { medium == "HugePages" || $0 == named }
        guard let size = sizes.first else {
            throw ConfigurationError(
                "medium \(medium): hugePages storage requested, but there is no resource request "
                    + "for huge pages")
        }
        guard sizes.count == 1 else {
            throw ConfigurationError(
                "medium: \(medium) can't be used if container requests multiple huge page sizes")
        }
        return size.value
    }
}

extension MachineFacts {
    /// A limit for each size of which the machine has pages. What was not asked for may not be
    /// used, since pages are never given out twice.
    func hugePageLimits(_ asked: (_ resource: String) -> Int64?) -> [HugePages] {
        hugePages.filter { $0.bytes > 0 }.map {
            HugePages(pageBytes: $0.pageBytes, bytes: asked($0.resource) ?? 0)
        }
    }
}
