import APIServer
import Base
import JSON
import Objects
import Store
import Testing

@Suite("Discovery")
struct VerbsDiscoveryTests {
    @Test("Plain discovery lists groups, versions and resources")
    func plain() throws {
        var harness = try VerbsHarness()
        let core = try harness.expect(.get, "/api", code: 200)
        #expect(core["kind"]?.string == "APIVersions")
        #expect(
            core["serverAddressByClientCIDRs"] == [
                ["clientCIDR": "0.0.0.0/0", "serverAddress": "localhost:6443"]
            ])
        #expect(core["versions"] == ["v1"])
        let coreResources = try harness.expect(.get, "/api/v1", code: 200)["resources"]?.array ?? []
        let pods = coreResources.first { $0["name"] == "pods" }
        #expect(pods?["storageVersionHash"] == "xPOwRZ+Yhw8=")
        let groups = try harness.expect(.get, "/apis", code: 200)
        let names = (groups["groups"]?.array ?? []).compactMap { $0["name"]?.string }
        #expect(
            names.prefix(5) == [
                "apiregistration.k8s.io", "apps", "events.k8s.io", "authentication.k8s.io",
                "authorization.k8s.io",
            ])
        #expect(names.last == "metrics.k8s.io" && !names.contains(""))
        let apps = try harness.expect(.get, "/apis/apps", code: 200)
        #expect(
            apps["preferredVersion"] == ["groupVersion": "apps/v1", "version": "v1"])
        let list = try harness.expect(.get, "/apis/apps/v1", code: 200)
        #expect(list["groupVersion"]?.string == "apps/v1")
        let resources = list["resources"]?.array ?? []
        let deployments = resources.first { $0["name"]?.string == "deployments" }
        #expect(deployments?["shortNames"] == ["deploy"])
        #expect(deployments?["namespaced"]?.bool == true)
        #expect(deployments?["verbs"].strings.contains("watch") ?? false)
        let scale = resources.first { $0["name"]?.string == "deployments/scale" }
        #expect(scale?["group"]?.string == "autoscaling")
        #expect(scale?["kind"]?.string == "Scale")
    }

    @Test("Aggregated discovery says it all in two answers")
    func aggregated() throws {
        var harness = try VerbsHarness()
        let accept =
            "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,"
            + "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,"
            + "application/json"
        let response = try harness.run(harness.request(.get, "/api", accept: accept))
        #expect(
            response.contentType
                == "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList")
        let core = try JSON(parsing: response.body)
        #expect(core["kind"]?.string == "APIGroupDiscoveryList")
        let version = core["items"]?[0]?["versions"]?[0]
        #expect(version?["version"]?.string == "v1")
        let pods = version?["resources"]?.array?.first { $0["resource"]?.string == "pods" }
        #expect(
            pods?["responseKind"] == ["group": "", "version": "v1", "kind": "Pod"])
        #expect(pods?["scope"]?.string == "Namespaced")
        #expect(
            (pods?["subresources"]?.array ?? []).contains {
                $0["subresource"]?.string == "log"
            })
        let groups = try harness.expect(.get, "/apis", code: 200, accept: accept)
        #expect(
            (groups["items"]?.array ?? []).contains {
                $0["metadata"]?["name"]?.string == "apps"
            })
    }

    @Test("Who has the newest answer of aggregated discovery is told so")
    func tags() throws {
        var harness = try VerbsHarness()
        let accept = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList"
        var request = harness.request(.get, "/apis", accept: accept)
        let first = try harness.run(request)
        let tag = try #require(first.headers.first { $0.name == "ETag" }?.value)
        #expect(first.code == 200 && tag.hasPrefix("\""))
        request.knownTag = tag
        let second = try harness.run(request)
        #expect(second.code == 304 && second.body.isEmpty)
        #expect(second.headers == first.headers && second.contentType == first.contentType)
        request.path = "/api"
        #expect(try harness.run(request).code == 200)
    }

    @Test("The version is that of the Kubernetes whose behaviour is served")
    func version() throws {
        var harness = try VerbsHarness()
        let version = try harness.expect(.get, "/version", code: 200)
        #expect(version["major"]?.string == "1")
        #expect(version["minor"]?.string == "36")
        #expect(version["gitVersion"]?.string == "v1.36.0+podmesh")
    }

    @Test("Health is told in one word, or check by check")
    func health() throws {
        var harness = try VerbsHarness()
        let short = try harness.run(harness.request(.get, "/readyz"))
        #expect(String(decoding: short.body, as: UTF8.self) == "ok")
        let long = try harness.run(harness.request(.get, "/livez?verbose&exclude=etcd&exclude=x"))
        #expect(
            String(decoding: long.body, as: UTF8.self) == """
                [+]ping ok
                [+]log ok
                [+]etcd excluded: ok
                [+]poststarthook/start-apiserver-admission-initializer ok
                [+]poststarthook/generic-apiserver-start-informers ok
                [+]poststarthook/priority-and-fairness-config-consumer ok
                [+]poststarthook/priority-and-fairness-filter ok
                [+]poststarthook/start-system-namespaces-controller ok
                [+]poststarthook/rbac/bootstrap-roles ok
                [+]poststarthook/scheduling/bootstrap-system-priority-classes ok
                [+]poststarthook/priority-and-fairness-config-producer ok
                [+]poststarthook/bootstrap-controller ok
                warn: some health checks cannot be excluded: no matches for "x"
                livez check passed

                """)
        for check in ["etcd", "informer-sync", "poststarthook/bootstrap-controller"] {
            #expect(try harness.run(harness.request(.get, "/readyz/\(check)")).code == 200)
        }
        #expect(try harness.run(harness.request(.get, "/livez/nothing")).code == 404)
    }

    @Test("A machine that knows no leader is alive and not ready")
    func readiness() throws {
        var harness = try VerbsHarness()
        harness.api.hasLeader = false
        let answer = try harness.run(harness.request(.get, "/readyz"))
        let text = String(decoding: answer.body, as: UTF8.self)
        #expect(answer.code == 500)
        #expect(text.hasPrefix("[+]ping ok\n[+]log ok\n[-]etcd failed: reason withheld\n"))
        #expect(text.hasSuffix("\n[+]shutdown ok\nreadyz check failed\n"))
        for (path, code) in [
            ("/healthz", 500), ("/livez", 200), ("/livez/etcd", 200), ("/readyz/etcd", 500),
            ("/readyz/ping", 200), ("/healthz?exclude=etcd", 200),
            ("/readyz?exclude=etcd&exclude=etcd-readiness", 200),
        ] {
            #expect(try harness.run(harness.request(.get, path)).code == code, "\(path)")
        }
        harness.api.hasLeader = true
        harness.api.hasBeenCurrent = false
        for (path, code) in [("/readyz", 500), ("/readyz/informer-sync", 500), ("/healthz", 200)] {
            #expect(try harness.run(harness.request(.get, path)).code == code, "\(path)")
        }
    }

    @Test("Monitoring reads which checks pass")
    func healthMetrics() throws {
        var harness = try VerbsHarness()
        harness.api.hasLeader = false
        let answer = try harness.run(harness.request(.get, "/metrics/slis"))
        #expect(answer.contentType.hasPrefix("text/plain"))
        let lines = String(decoding: answer.body, as: UTF8.self).split(separator: "\n")
        #expect(lines[1] == "# TYPE kubernetes_healthcheck gauge")
        for line in [
            #"{name="ping",type="healthz"} 1"#, #"{name="etcd",type="healthz"} 0"#,
            #"{name="etcd",type="livez"} 1"#, #"{name="etcd-readiness",type="readyz"} 0"#,
        ] {
            #expect(lines.contains { $0 == "kubernetes_healthcheck" + line }, "\(line)")
        }
        #expect(try harness.run(harness.request(.get, "/metrics/others")).code == 404)
    }

    @Test("Who looks for what is wrong gets text, and programs a document")
    func debugging() throws {
        var harness = try VerbsHarness()
        harness.api.startedAt = WallTime(seconds: harness.wall.seconds - 60)
        let form = "application/json;v=v1beta1;g=config.k8s.io;as="
        let status = try harness.run(harness.request(.get, "/statusz", accept: form + "Statusz"))
        let document = try JSON(parsing: status.body)
        #expect(document["apiVersion"]?.string == "config.k8s.io/v1beta1")
        #expect(document["uptimeSeconds"]?.integer == 60)
        let flags = try harness.run(harness.request(.get, "/flagz", accept: form + "Flagz"))
        #expect(
            try JSON(parsing: flags.body)["flags"]?["service-cluster-ip-range"] == "10.96.0.0/16")
        let text = try harness.run(
            harness.request(.get, "/flagz", accept: "application/json, */*"))
        #expect(String(decoding: text.body, as: UTF8.self).hasPrefix("\nkube-apiserver flagz\n"))
        for path in ["/statusz", "/flagz"] {
            let refused = try harness.run(harness.request(.get, path))
            #expect(refused.code == 406)
        }
    }

    @Test("An address with a slash too many is no list of paths")
    func doubleSlash() throws {
        var harness = try VerbsHarness()
        #expect(try harness.run(harness.request(.get, "/")).code == 200)
        #expect(try harness.run(harness.request(.get, "//api/v1/pods")).code == 404)
    }
}
