import Glibc
import NIOCore

/// Lets probes and heartbeats pass the bulk data that waits in the node's own transmit queue.
/// `fq_codel` does so by itself, as it serves sparse flows first; `pfifo_fast` needs to be told.
enum SocketPriority {
    static let option: ChannelOptions.Types.SocketOption = .socketOption(
        NIOBSDSocket.Option(rawValue: SO_PRIORITY))
    /// `TC_PRIO_INTERACTIVE`, the highest that needs no capability.
    static let urgent: SocketOptionValue = 6
}
