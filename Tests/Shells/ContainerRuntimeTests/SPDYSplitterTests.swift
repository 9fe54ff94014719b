import ContainerRuntime
import Testing

@Suite struct SPDYSplitterTests {
    @Test(arguments: [false, true])
    func `only whole frames pass, wherever the stream is cut`(diverts: Bool) {
        var encoder = SPDYEncoder()
        let (ping, pong) = (encoder.encode(.ping(id: 1)), encoder.encode(.ping(id: 2)))
        let data = encoder.encode(.data(stream: 1, bytes: ping, isLast: false))
        let stream = data + ping + pong
        for cut in 0...stream.count {
            var splitter = SPDYSplitter()
            let first = splitter.take(Array(stream[..<cut]), divertingPings: diverts)
            let second = splitter.take(Array(stream[cut...]), divertingPings: diverts)
            let (frames, pings) = (first.frames + second.frames, first.pings + second.pings)
            let expected: [[UInt8]] = diverts ? [data + pong, ping] : [stream, []]
            #expect([0, 20, 32, 44].contains(first.frames.count))
            #expect([frames, pings] == expected)
        }
    }
}
