/// Which versions of podmesh work beside this one. Nodes upgrade one at a time.
public enum Release {
    private static let oldestMinor: Int = 17
    private static let oldest: String = "0.\(oldestMinor).0"

    public static let upgradeAdvice: String =
        "upgrade through \(oldest): every node must run it before any runs a later version"

    /// - Parameter version: a text such as `0.17.0`.
    public static func isSupported(_ version: String?) -> Bool {
        let parts: [Int] = (version ?? "").splitBytes(separator: ".").compactMap { Int($0) }
        return parts.count > 1 && (parts[0], parts[1]) >= (0, oldestMinor)
    }

    public static func problem(ofNode name: String) -> String {
        "node \"\(name)\" runs a version of podmesh before \(oldest)"
    }

    public static func rejection(ofNode name: String) -> String {
        "\(problem(ofNode: name)); \(upgradeAdvice)"
    }
}
