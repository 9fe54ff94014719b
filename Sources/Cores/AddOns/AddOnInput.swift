package import APIResources
package import Base
package import Store

package enum AddOnInput: Sendable {
    /// All manifest files of the add-on directory, by name.
    case files([String: AddOnFile])
    /// The directory cannot be read; its files count as unchanged.
    case directoryFailed(String)
    /// This node's copy of the Store. It comes about once a second, and is the core's only clock.
    case cluster(Snapshot, ResourceRegistry, WallTime)
    /// Code 0 means that there was no response, and the body says why.
    case response(Ticket, code: Int, body: [UInt8])
}

package enum AddOnFile: Sendable, Equatable {
    /// It may still be being written.
    case unread
    /// The message names the file.
    case rejected(String)
    case read(AddOn)
}
