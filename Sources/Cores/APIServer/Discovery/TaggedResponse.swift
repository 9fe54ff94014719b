import Base

extension APIResponse {
    /// An answer by whose tag a client asks whether its copy is still good; one that is comes to
    /// 304 and no text.
    ///
    /// - Parameters:
    ///   - known: the tags of the client's copies (`If-None-Match`, RFC 9110 §13.1.2).
    ///   - caching: what `Cache-Control` says; nil for what every answer has.
    static func tagged(
        _ body: [UInt8], _ tag: String, known: String?, contentType: String = "application/json",
        caching: String? = nil
    ) -> APIResponse {
        let isKnown = (known ?? "").splitBytes(separator: ",").contains { text in
            let text = text.drop { $0 == " " }
            return (text.hasBytePrefix("W/") ? text.dropFirstBytes(2) : text) == tag
        }
        var headers = [Header("ETag", tag), Header("Vary", "Accept")]
        if let caching { headers.insert(Header("Cache-Control", caching), at: 0) }
        return APIResponse(
            code: isKnown ? 304 : 200, contentType: contentType, headers: headers,
            body: isKnown ? [] : body)
    }
}
