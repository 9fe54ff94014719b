import Base
import CDashboardPage

/// A file of the page, as it is embedded in the binary.
package struct PageFile {
    private static let types: [Substring: String] = [
        "html": "text/html", "css": "text/css", "js": "text/javascript", "svg": "image/svg+xml",
    ]

    package let bytes: [UInt8]
    package let contentType: String

    package init?(named name: String) {
        var count: Int = 0
        guard let type = name.splitBytes(separator: ".").last.flatMap({ Self.types[$0] }),
            let start = dashboard_page_file(name, &count)
        else { return nil }
        bytes = Array(UnsafeBufferPointer(start: start, count: count))
        contentType = "\(type); charset=utf-8"
    }
}
