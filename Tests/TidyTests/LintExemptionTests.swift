import Testing

/// `.ci/lint-exempt` lists the files of version 0.13.0. Entries move with their files and go with
/// them; none is added.
@Suite struct LintExemptionTests {
    @Test func `every exempt file exists, and the list does not grow`() throws {
        let paths = try #require(Repository.file(".ci/lint-exempt")).text.split(separator: "\n")
        #expect(paths.count <= 1_540)
        #expect(paths.filter { Repository.file(String($0)) == nil } == [])
    }
}
