/// The time zones that a machine knows, by their names in the tz database, such as
/// `Europe/Berlin`. `UTC` is always among them.
public struct TimeZones: Sendable {
    private let find: @Sendable (String) -> ZoneRules?

    /// Only what every machine knows.
    public static let utc = TimeZones { _ in nil }

    public init(_ find: @escaping @Sendable (String) -> ZoneRules?) { self.find = find }

    public subscript(name: String) -> ZoneRules? {
        ["UTC", "Etc/UTC"].contains(name) ? .utc : find(name)
    }
}
