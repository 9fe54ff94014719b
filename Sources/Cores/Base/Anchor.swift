/// A member that keeps Swift from copying the large value around it.
///
/// The compiler may copy the bytes of a value for each call of a member that changes nothing, as
/// long as it knows how large every stored member is: for a core some kilobytes, several times a
/// step. An existential may hold anything, so a value with one is only ever passed by its address.
/// This one holds nothing, and costs 40 bytes.
public struct Anchor: Sendable {
    private let anything: (any Sendable)? = nil

    public init() {}
}
