import Base

/// Reads names in the forms in which podmesh and kubectl print them.
package enum PrintedName {
    /// Takes `NAME`, `NAMESPACE/NAME` and `persistentvolumeclaim/NAME`. Nil if a part is no valid
    /// name, or if the text names another namespace than the given one.
    package static func claim(_ text: String, in namespace: String?) -> ObjectKey? {
        var parts: [String] = text.splitBytes(separator: "/", omittingEmptySubsequences: false)
            .map(String.init)
        if parts.count == 2, parts[0] == "persistentvolumeclaim" { parts.removeFirst() }
        if parts.count == 1 { parts.insert(namespace ?? "default", at: 0) }
        guard parts.count == 2, parts.allSatisfy({ DNSName.isSubdomain($0) }),
            namespace ?? parts[0] == parts[0]
        else { return nil }
        return ObjectKey(.persistentVolumeClaims, namespace: parts[0], name: parts[1])
    }

    /// Takes `NAME` and `node/NAME`.
    package static func node(_ text: String) -> String {
        text.hasBytePrefix("node/") ? String(text.dropFirstBytes(5)) : text
    }
}
