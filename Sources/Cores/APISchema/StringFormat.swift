/// What the text of a string field must look like.
package enum StringFormat: Sendable, Equatable {
    case plain
    /// RFC 1123 label: lower case, digits and dashes, at most 63 characters.
    case dnsLabel
    /// RFC 1123 subdomain: labels joined by dots, at most 253 characters.
    case dnsSubdomain
    /// As a subdomain, but labels may begin with an underscore and have others inside.
    case searchDomain
    /// `[prefix/]name`: the key of a label, an annotation or a taint.
    case qualifiedName
    case labelValue
    /// The name of an environment variable: printable ASCII but `=`.
    case environmentName
    /// A key of a ConfigMap or Secret, which is also a file's name.
    case configKey
    case ipAddress
    /// Anything that can be one part of a path, as the names of roles are.
    case pathSegment
}
