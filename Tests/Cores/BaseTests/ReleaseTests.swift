import Base
import Testing

@Suite struct ReleaseTests {
    @Test func `versions from 0.17.0 on are supported`() {
        let versions = [nil, "new", "0.9.0", "0.16.7", "0.17.0", "0.100.0", "1.0.0"]
        #expect(versions.filter(Release.isSupported) == Array(versions[4...]))
    }
}
