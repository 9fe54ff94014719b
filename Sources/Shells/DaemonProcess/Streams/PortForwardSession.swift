import ContainerRuntime
import HTTP

/// One session of port-forward (`k8s.io/kubelet/pkg/cri/streaming/portforward`).
struct PortForwardSession: Sendable {
    let sandboxID: String
    let runtime: RuntimeClient
    /// Ignores a client that is gone, whose input may still be on its way.
    let send: @Sendable ([UInt8]) async -> Void

    /// Channels have one byte.
    static let portsMax: Int = 127
    private static let connectionsMax: Int = 4_096

    private func connect(to port: String) async throws(StreamingFault) -> ForwardedPort {
        do {
            guard let number = UInt16(port), number > 0 else {
                throw StreamingFault("invalid port")
            }
            return try await ForwardedPort(number, of: sandboxID, on: runtime)
        } catch {
            throw StreamingFault("error forwarding port \(port) to pod \(sandboxID): \(error)")
        }
    }

    private struct StreamingFault: Error, CustomStringConvertible {
        let description: String

        init(_ description: String) { self.description = description }
    }

    // MARK: SPDY

    /// For each connection, the client opens a stream for errors and one for data, with the same
    /// request ID. Runs until the client has left.
    func runStreams(from source: ByteSource) async {
        await withDiscardingTaskGroup { group in
            var decoder: SPDYDecoder = SPDYDecoder(
                frameBytesMax: 1 << 24, readHeaders: SPDYHeaderReader().headers)
            var encoder: SPDYEncoder = SPDYEncoder()
            var halves: [String: UInt32] = [:]
            var connections: [UInt32: ForwardedPort] = [:]
            try? await source.pass { bytes in
                decoder.feed(bytes)
                while let frame = try decoder.next() {
                    switch frame {
                    case .synStream(let stream, let headers):
                        guard halves.count + connections.count < Self.connectionsMax else {
                            throw StreamingFault("too many connections")
                        }
                        await send(encoder.encode(.synReply(stream: stream, isLast: false)))
                        guard let pair = Pair(stream, headers, &halves),
                            let port = await open(pair)
                        else { continue }
                        connections.updateValue(port, forKey: pair.data)?.abort()
                        group.addTask { await carry(port, pair) }
                    case .data(let stream, let bytes, let isLast):
                        await connections[stream]?.write(bytes)
                        if isLast { connections[stream]?.finishWriting() }
                    case .rstStream(let stream, _): connections.removeValue(forKey: stream)?.abort()
                    case .ping(let id): if id % 2 == 1 { await send(encoder.encode(frame)) }
                    case .synReply, .goAway, .other: break
                    }
                    if connections.count >= Self.connectionsMax / 2 {
                        connections = connections.filter(\.value.isOpen)
                    }
                }
            }
            for port in connections.values { port.finish() }
        }
    }

    /// The two streams of a connection.
    private struct Pair: Sendable {
        let port: String
        let data: UInt32
        let error: UInt32

        /// Nil for the first stream, which waits among the halves.
        init?(_ stream: UInt32, _ headers: [SPDYHeader], _ halves: inout [String: UInt32]) {
            func header(_ name: String) -> String { headers.first { $0.name == name }?.value ?? "" }
            guard let other = halves.removeValue(forKey: header("requestid")) else {
                halves[header("requestid")] = stream
                return nil
            }
            port = header("port")
            (data, error) = header("streamtype") == "data" ? (stream, other) : (other, stream)
        }

        func end(_ message: String = "") -> [UInt8] {
            SPDYEncoder.data([], on: data, isLast: true)
                + (message.isEmpty
                    ? [] : SPDYEncoder.data(Array(message.utf8), on: error, isLast: false))
                + SPDYEncoder.data([], on: error, isLast: true)
        }
    }

    private func open(_ pair: Pair) async -> ForwardedPort? {
        do {
            return try await connect(to: pair.port)
        } catch {
            await send(pair.end(error.description))
            return nil
        }
    }

    private func carry(_ port: ForwardedPort, _ pair: Pair) async {
        await port.read {
            await send(SPDYEncoder.data($0, on: pair.data, isLast: false))
        } atEnd: {
            await send(pair.end())
        }
    }

    // MARK: Channels

    /// `v4.channel.k8s.io`: the session makes one connection to each port. A message is a channel's
    /// number and bytes. The port at index i has channel 2i for its data and 2i + 1 for its error,
    /// and each begins with the port in two bytes, the lower first.
    ///
    /// The client cannot be told that one connection has ended, so that ends the session.
    func runChannels(to ports: [Int], over socket: WebSocketConnection) async {
        for (index, port) in ports.enumerated() {
            let number: [UInt8] = [port, port >> 8].map(UInt8.init(truncatingIfNeeded:))
            for channel in [2 * index, 2 * index + 1] { await send([UInt8(channel)] + number) }
        }
        await withDiscardingTaskGroup { group in
            var connections: [UInt8: ForwardedPort] = [:]
            for (index, number) in ports.enumerated() {
                let channel: UInt8 = UInt8(2 * index)
                do throws(StreamingFault) {
                    connections[channel] = try await connect(to: String(number))
                } catch {
                    await send([channel + 1] + error.description.utf8)
                }
            }
            if connections.isEmpty { socket.close() }
            for (channel, port) in connections {
                group.addTask {
                    await port.read {
                        await send([channel] + $0)
                    } atEnd: {
                        socket.close()
                    }
                }
            }
            await socket.source.pass { message in
                await message.first.flatMap { connections[$0] }?.write(Array(message.dropFirst()))
            }
            for port in connections.values { port.finish() }
        }
    }
}
