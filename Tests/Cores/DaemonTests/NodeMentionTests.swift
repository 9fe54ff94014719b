import Base
import Daemon
import Testing

@Suite struct NodeMentionTests {
    @Test(arguments: 0..<17)
    func `a node's name is found at any offset, and only as a whole`(offset: Int) throws {
        let mention = NodeMention(of: try #require(MachineName("a")))
        func isFound(_ text: String) -> Bool {
            mention.isFound(in: Array((String(repeating: "N", count: offset) + text).utf8))
        }
        #expect(isFound(#""nodeName":"a""#))
        #expect(isFound(#"{"nodeName":"b"},{"nodeName":"a"}"#))
        for other in ["", #""nodeName":"a"#, #""nodeName":"ab""#, #"nodeName":"a"  "#] {
            #expect(!isFound(other))
        }
    }
}
