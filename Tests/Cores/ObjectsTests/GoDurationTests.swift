import Base
import Objects
import Testing

@Suite struct GoDurationTests {
    @Test(
        "spans are read and written as Go does",
        arguments: [
            ("0", 0, "0s"), ("5s", 5_000_000_000, "5s"), ("90s", 90_000_000_000, "1m30s"),
            ("1.5h", 5_400_000_000_000, "1h30m0s"), ("-1m", -60_000_000_000, "-1m0s"),
            ("+.5s", 500_000_000, "500ms"), ("1.s", 1_000_000_000, "1s"),
            ("1m0.25s", 60_250_000_000, "1m0.25s"), ("1.5µs", 1_500, "1.5µs"),
            ("2us", 2_000, "2µs"), ("2μs3ns", 2_003, "2.003µs"), ("0.3ns", 0, "0s"),
            ("2562047h47m16.854775806s", Int64.max - 1, "2562047h47m16.854775806s"),
        ] as [(String, Int64, String)])
    func readsAs(_ text: String, _ nanoseconds: Int64, _ written: String) throws {
        let span = try GoDuration.parse(text)
        #expect(span.nanoseconds == nanoseconds)
        #expect(GoDuration.text(span) == written)
    }

    @Test(
        "what is no span is refused in Go's words",
        arguments: [
            ("", #"invalid duration """#), ("-", #"invalid duration "-""#),
            (".s", #"invalid duration ".s""#), ("x", #"invalid duration "x""#),
            ("3000000h", #"invalid duration "3000000h""#),
            ("5", #"missing unit in duration "5""#),
            ("1.2.3s", #"missing unit in duration "1.2.3s""#),
            ("5y", #"unknown unit "y" in duration "5y""#),
            ("1h-5m", #"unknown unit "h-" in duration "1h-5m""#),
        ])
    func refuses(_ text: String, _ message: String) {
        let fault = #expect(throws: GoDuration.Fault.self) { try GoDuration.parse(text) }
        #expect(fault?.message == message)
    }
}
