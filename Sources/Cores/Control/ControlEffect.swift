package import Base
package import Objects

/// What ``ControlCore`` wants done, in order.
package enum ControlEffect: Sendable, Equatable {
    /// Run the write through the API's verbs and answer with `finished`.
    case write(Ticket, ObjectWrite, by: ControlUser)
    /// Ask all machines what their Pods use and answer with `measured`.
    case measure
    /// Sign it with the authority's keys and answer with `signed`.
    case sign(Ticket, SigningRequest)
    /// Ask a server that extends the API and answer with `probed`.
    case probe(Ticket, ExtensionProbe)
    /// A rare branch was taken; tests and the simulator count these.
    case mark(String)
}
