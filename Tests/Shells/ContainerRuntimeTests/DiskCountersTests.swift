import ContainerRuntime
import Testing

@Suite struct DiskCountersTests {
    @Test(arguments: [
        ["io.stat": "8:0 rbytes=512 wbytes=4096 rios=1 wios=2\n7:0 \n"],
        [
            "blkio.throttle.io_serviced": "8:0 Read 1\n8:0 Write 2\n8:0 Total 3\nTotal 3\n",
            "blkio.throttle.io_service_bytes": "8:0 Read 512\n8:0 Write 4096\n",
        ],
    ])
    func `both versions of cgroups read alike`(files: [String: String]) {
        let counters = DiskCounters { [files[$0] ?? ""] }
        #expect(counters.values == ["8:0": ["rios": 1, "wios": 2, "rbytes": 512, "wbytes": 4_096]])
    }
}
