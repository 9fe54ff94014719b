import Base
import Testing

@Suite struct LogarithmTests {
    @Test func `logarithms are right to five digits`() {
        #expect(Logarithm.binary(1) == 0)
        #expect(Logarithm.binary(1_024) == 10)
        #expect(abs(Logarithm.natural(1_002) - 6.909_753) < 0.000_01)
        #expect(abs(Logarithm.decimal(1_000) - 3) < 0.000_01)
    }
}
