import Base
import CZlib

/// Reads the header blocks of one SPDY connection, which are one zlib stream.
package final class SPDYHeaderReader {
    private static let blockBytesMax: Int = 16 * 1024

    /// zlib keeps the address of the stream between calls.
    private let stream: UnsafeMutablePointer<z_stream> = .allocate(capacity: 1)

    package init() {
        stream.initialize(to: z_stream())
        // If this fails, so does every block.
        inflateInit_(stream, ZLIB_VERSION, Int32(MemoryLayout<z_stream>.size))
    }

    deinit {
        inflateEnd(stream)
        stream.deallocate()
    }

    /// Nil if the block is malformed or too long.
    package func headers(in block: ArraySlice<UInt8>) -> [(name: String, value: String)]? {
        guard var rest = inflated(block)?[...] else { return nil }
        func take(_ count: Int) -> ArraySlice<UInt8>? {
            defer { rest = rest.dropFirst(count) }
            return count <= rest.count ? rest.prefix(count) : nil
        }
        func number() -> Int? { take(4)?.reduce(0) { $0 << 8 | Int($1) } }
        func text() -> String? {
            number().flatMap(take).map { String(decoding: $0, as: UTF8.self) }
        }
        guard let count = number() else { return nil }
        var headers: [(name: String, value: String)] = []
        for _ in 0..<count {
            guard let name = text(), let value = text() else { return nil }
            headers.append((name, value))
        }
        return headers
    }

    private func inflated(_ block: ArraySlice<UInt8>) -> [UInt8]? {
        var output: [UInt8] = Array(repeating: 0, count: Self.blockBytesMax)
        let status: Int32 = block.withUnsafeBufferPointer { input in
            output.withUnsafeMutableBufferPointer { output in
                stream.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
                stream.pointee.avail_in = UInt32(input.count)
                stream.pointee.next_out = output.baseAddress
                stream.pointee.avail_out = UInt32(output.count)
                let status: Int32 = inflate(stream, Z_SYNC_FLUSH)
                guard status == Z_NEED_DICT else { return status }
                inflateSetDictionary(stream, Self.dictionary, UInt32(Self.dictionary.count))
                return inflate(stream, Z_SYNC_FLUSH)
            }
        }
        guard status == Z_OK, stream.pointee.avail_out > 0 else { return nil }
        return output.dropLast(Int(stream.pointee.avail_out))
    }

    /// The protocol's preset dictionary (SPDY/3.1 §2.6.10.1): words behind their lengths, and text.
    private static let dictionary: [UInt8] =
        words.splitBytes(separator: ",").flatMap { [0, 0, 0, UInt8($0.utf8.count)] + $0.utf8 }
        + text.utf8

    private static let words: String = """
        options,head,post,put,delete,trace,accept,accept-charset,accept-encoding,accept-language,a\
        ccept-ranges,age,allow,authorization,cache-control,connection,content-base,content-encodin\
        g,content-language,content-length,content-location,content-md5,content-range,content-type,\
        date,etag,expect,expires,from,host,if-match,if-modified-since,if-none-match,if-range,if-un\
        modified-since,last-modified,location,max-forwards,pragma,proxy-authenticate,proxy-authori\
        zation,range,referer,retry-after,server,te,trailer,transfer-encoding,upgrade,user-agent,va\
        ry,via,warning,www-authenticate,method,get,status,200 OK,version,HTTP/1.1,url,public,set-c\
        ookie,keep-alive,origin
        """

    private static let text: String = """
        100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505\
        203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Una\
        uthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented503 Service\
         UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, \
        Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,application/xml,applicat\
        ion/xhtml+xml,text/plain,text/javascript,publicprivatemax-age=gzip,deflate,sdchcharset=utf\
        -8charset=iso-8859-1,utf-,*,enq=0.
        """
}
