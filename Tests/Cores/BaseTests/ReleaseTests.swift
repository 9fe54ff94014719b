import Base
import Testing

@Suite struct ReleaseTests {
    @Test func `a node supports what its version and earlier ones have brought`() {
        let versions = [nil, "new", "0.9.0", "0.15.7", "0.16.0", "0.100.0", "1.0.0"]
        #expect(versions.filter { Release($0).supports(.workers) } == Array(versions[4...]))
    }
}
