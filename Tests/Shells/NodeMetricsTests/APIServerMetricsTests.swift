import APIServer
import Base
import NodeMetrics
import Store
import Testing

@Suite struct APIServerMetricsTests {
    private func lines(
        of meter: RequestMeter, _ snapshot: Snapshot = Snapshot()
    ) -> [Substring] {
        APIServerMetrics(meter: meter, snapshot: snapshot).text.split(separator: "\n")
    }

    private func request(
        _ method: APIRequest.Method, _ path: String, query: String = ""
    ) -> APIRequest {
        APIRequest(method, path, query: query, credential: .none)
    }

    @Test func `requests are counted by what they are about`() {
        let meter = RequestMeter()
        for code in [200, 200, 500] {
            let visit = meter.begin(request(.get, "/api/v1/namespaces/a/pods"), at: .zero)
            visit.end(code: code, at: Instant.zero + .milliseconds(700))
        }
        let lines = self.lines(of: meter)
        let subject =
            #"group="",resource="pods",scope="namespace",subresource="",verb="LIST",version="v1""#
        let labels = #"component="apiserver",dry_run="",\#(subject)"#
        for line in [
            #"apiserver_request_total{code="200",\#(labels)} 2"#,
            #"apiserver_request_total{code="500",\#(labels)} 1"#,
            #"apiserver_request_duration_seconds_bucket{\#(labels),le="0.6"} 0"#,
            #"apiserver_request_duration_seconds_bucket{\#(labels),le="1"} 3"#,
            #"apiserver_request_duration_seconds_bucket{\#(labels),le="+Inf"} 3"#,
            "apiserver_request_duration_seconds_count{\(labels)} 3",
            #"apiserver_request_sli_duration_seconds_bucket{component="apiserver",\#(subject),"#
                + #"le="1"} 3"#,
        ] {
            #expect(lines.contains(Substring(line)), "\(line)")
        }
        #expect(!lines.contains { $0.contains("sli") && $0.contains(#"le="0.025""#) })
    }

    @Test func `watches are told while they last`() {
        let meter = RequestMeter()
        let watch = request(.get, "/apis/apps/v1/deployments", query: "watch=true")
        let visits = [meter.begin(watch, at: .zero), meter.begin(watch, at: .zero)]
        let line =
            #"apiserver_longrunning_requests{component="apiserver",group="apps","#
            + #"resource="deployments",scope="cluster",subresource="",verb="WATCH",version="v1"}"#
        #expect(lines(of: meter).contains("\(line) 2"))
        visits[0].end(code: 200, at: .zero)
        #expect(lines(of: meter).contains("\(line) 1"))
        visits[1].end(code: nil, at: .zero)
        #expect(!lines(of: meter).contains { $0.hasPrefix(line) })
    }

    @Test func `who may do nothing is counted under no resource`() {
        let meter = RequestMeter()
        for path in ["/api/v1/pods", "/api/v1/secrets", "/nothing"] {
            meter.begin(request(.get, path), at: .zero).end(code: 403, at: .zero)
            // A bad query is refused before anybody looks at who asks.
            meter.begin(request(.get, path), at: .zero).end(code: 400, at: .zero)
        }
        let counted = lines(of: meter).filter { $0.hasPrefix("apiserver_request_total") }
        #expect(counted.count == 2)
        #expect(counted.allSatisfy { $0.hasSuffix(" 3") })
    }

    @Test func `who still asks for what will go is told of`() {
        let meter = RequestMeter()
        for path in ["/api/v1/pods", "/api/v1/endpoints"] {
            meter.begin(request(.get, path), at: .zero).end(code: 200, at: .zero)
        }
        let told = lines(of: meter).filter { $0.hasPrefix("apiserver_requested_deprecated_apis") }
        let labels =
            #"group="",removed_release="",resource="endpoints",subresource="",version="v1""#
        #expect(told == ["apiserver_requested_deprecated_apis{\(labels)} 1"])
    }

    @Test func `objects are counted under both names`() {
        let lines = self.lines(of: RequestMeter())
        #expect(lines.contains(#"apiserver_resource_objects{group="batch",resource="jobs"} 0"#))
        #expect(lines.contains(#"apiserver_storage_objects{resource="jobs.batch"} 0"#))
    }

    @Test func `objects of a definition are counted, too`() throws {
        var store = StoreCore()
        let definition = Key(
            group: "apiextensions.k8s.io", resource: "customresourcedefinitions",
            name: "widgets.example.com")
        let widgets = ["a", "b"].map {
            Key(group: "example.com", resource: "widgets", namespace: "default", name: $0)
        }
        let id = CommandID(
            origin: try #require(MachineName("machine-1")), epoch: 1, sequence: 1)
        let transaction = Transaction(
            id: id, preconditions: [], operations: ([definition] + widgets).map { .put($0, []) })
        _ = store.apply(transaction.encode(), index: 1)
        let lines = self.lines(of: RequestMeter(), store.snapshot)
        let labels = #"group="example.com",resource="widgets""#
        #expect(lines.contains("apiserver_resource_objects{\(labels)} 2"))
        #expect(lines.contains(#"apiserver_storage_objects{resource="widgets.example.com"} 2"#))
    }

    @Test func `a process tells what it uses`() {
        let names = ProcessMetrics().text.split(separator: "\n").compactMap {
            $0.hasPrefix("#") ? nil : $0.split(separator: " ").first
        }
        for name in [
            "process_cpu_seconds_total", "process_open_fds", "process_resident_memory_bytes",
            "process_start_time_seconds",
        ] {
            #expect(names.contains(Substring(name)), "\(name)")
        }
    }
}
