import APIResources
import APISchema
import JSON
import Objects
import Testing

/// Services, autoscalers and the parts of a Pod that say where it may run, with one fault each.
@Suite struct ServiceRulesTests {
    private func complete(_ resource: Resource, _ spec: String) throws -> JSON {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        var document = try definition.decode(
            [
                "metadata": ["name": "x", "namespace": "default"],
                "spec": try JSON(parsing: spec),
            ], .strict
        ).document
        definition.applyDefaults(&document)
        definition.prepareForCreate(&document)
        return document
    }

    private func faults(_ resource: Resource, _ spec: String) throws -> [String] {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        return definition.validateCreate(try complete(resource, spec)).map(\.message)
    }

    @Test(arguments: [
        (#""ports":[{"port":80}]"#, []),
        (
            #""ports":[{}]"#,
            [
                "spec.ports[0].port: Invalid value: 0: must be between 1 and 65535, inclusive",
                "spec.ports[0].targetPort: Invalid value: 0: must be between 1 and 65535, "
                    + "inclusive",
            ]
        ),
        (
            #""ports":[{"port":80,"nodePort":30000}]"#,
            ["spec.ports[0].nodePort: Forbidden: may not be used when `type` is 'ClusterIP'"]
        ),
        (
            #""type":"NodePort","ports":[{"name":"a","port":80,"nodePort":30000},"#
                + #"{"name":"b","port":81,"nodePort":30000}]"#,
            ["spec.ports[1].nodePort: Duplicate value: 30000"]
        ),
        (
            #""externalTrafficPolicy":"Local","ports":[{"port":80}]"#,
            [
                #"spec.externalTrafficPolicy: Invalid value: "Local": may only be set for "#
                    + "externally-accessible services"
            ]
        ),
        (#""externalTrafficPolicy":"Local","externalIPs":["192.0.2.1"],"ports":[{"port":80}]"#, []),
        (
            #""externalIPs":["127.0.0.1"],"ports":[{"port":80}]"#,
            [
                #"spec.externalIPs[0]: Invalid value: "127.0.0.1": may not be in the loopback "#
                    + "range (127.0.0.0/8, ::1/128)"
            ]
        ),
        (
            #""healthCheckNodePort":30001,"type":"LoadBalancer","ports":[{"port":80}]"#,
            [
                "spec.healthCheckNodePort: Invalid value: 30001: may only be set when `type` is "
                    + "'LoadBalancer' and `externalTrafficPolicy` is 'Local'"
            ]
        ),
        (#""sessionAffinityConfig":{"clientIP":{"timeoutSeconds":5}},"ports":[{"port":80}]"#, []),
        (
            #""sessionAffinity":"ClientIP","ports":[{"port":80}],"#
                + #""sessionAffinityConfig":{"clientIP":{"timeoutSeconds":86401}}"#,
            [
                "spec.sessionAffinityConfig.clientIP.timeoutSeconds: Invalid value: 86401: must be "
                    + "greater than 0 and less than 86400"
            ]
        ),
        (
            #""loadBalancerClass":"a/b","ports":[{"port":80}]"#,
            [
                "spec.loadBalancerClass: Forbidden: may only be used when `type` is "
                    + "'LoadBalancer'"
            ]
        ),
        (
            #""loadBalancerSourceRanges":["x"],"type":"LoadBalancer","ports":[{"port":80}]"#,
            [
                #"spec.LoadBalancerSourceRanges[0]: Invalid value: "x": must be a valid CIDR "#
                    + "value, (e.g. 10.9.8.0/24 or 2001:db8::/64)"
            ]
        ),
        (
            #""ipFamilyPolicy":"RequireDualStack","ports":[{"port":80}]"#,
            [
                #"spec.ipFamilyPolicy: Invalid value: "RequireDualStack": this cluster is not "#
                    + "configured for dual-stack services"
            ]
        ),
        (
            #""ipFamilies":["IPv6"],"ports":[{"port":80}]"#,
            [#"spec.ipFamilies[0]: Invalid value: "IPv6": not configured on this cluster"#]
        ),
    ])
    func services(_ fields: String, _ messages: [String]) throws {
        #expect(try faults(.services, "{\(fields)}") == messages)
    }

    @Test func aServiceWithoutAddressAndPodsMayHaveAnyFamily() throws {
        let spec = try complete(.services, #"{"clusterIP":"None"}"#)["spec"]
        #expect(spec?["ipFamilies"] == ["IPv4", "IPv6"])
        #expect(spec?["ipFamilyPolicy"] == "RequireDualStack")
        #expect(try faults(.services, #"{"clusterIP":"None"}"#) == [])
    }

    @Test(arguments: [
        (#""maxReplicas":3"#, []),
        (
            #""minReplicas":1"#,
            [
                "spec.maxReplicas: Invalid value: 0: must be greater than 0",
                "spec.maxReplicas: Invalid value: 0: must be greater than or equal to "
                    + "`minReplicas`",
            ]
        ),
        (
            #""maxReplicas":3,"metrics":[{"type":"Resource"}]"#,
            [
                "spec.metrics[0].resource: Required value: must populate information for the "
                    + "given metric source"
            ]
        ),
        (
            #""maxReplicas":3,"metrics":[{"type":"Resource","resource":"#
                + #"{"name":"cpu","target":{"type":"Utilization"}}}]"#,
            [
                "spec.metrics[0].resource.target.averageUtilization: Required value: must set "
                    + "either a target raw value or a target utilization"
            ]
        ),
        (
            #""maxReplicas":3,"behavior":{"scaleUp":{"stabilizationWindowSeconds":3601}}"#,
            [
                "spec.behavior.scaleUp.stabilizationWindowSeconds: Invalid value: 3601: must be "
                    + "less than or equal to 3600"
            ]
        ),
        (
            #""maxReplicas":3,"behavior":{"scaleDown":{"policies":"#
                + #"[{"type":"Pods","value":1,"periodSeconds":1801}]}}"#,
            [
                "spec.behavior.scaleDown.policies[0].periodSeconds: Invalid value: 1801: must be "
                    + "less than or equal to 1800"
            ]
        ),
    ])
    func autoscalers(_ fields: String, _ messages: [String]) throws {
        let target = #""scaleTargetRef":{"apiVersion":"apps/v1","kind":"Deployment","name":"web"}"#
        #expect(try faults(.horizontalPodAutoscalers, "{\(target),\(fields)}") == messages)
    }

    private static let spread = #""topologyKey":"zone","whenUnsatisfiable":"ScheduleAnyway""#

    @Test(arguments: [
        (
            #""topologySpreadConstraints":[{\#(spread)}]"#,
            [
                "spec.topologySpreadConstraints[0].maxSkew: Invalid value: 0: must be greater "
                    + "than zero"
            ]
        ),
        (
            #""topologySpreadConstraints":[{"maxSkew":1,"minDomains":2,\#(spread)}]"#,
            [
                "spec.topologySpreadConstraints[0].minDomains: Invalid value: 2: can only use "
                    + "minDomains if whenUnsatisfiable=DoNotSchedule, not ScheduleAnyway"
            ]
        ),
        (
            #""topologySpreadConstraints":[{"maxSkew":1,\#(spread)},{"maxSkew":2,\#(spread)}]"#,
            [
                "spec.topologySpreadConstraints[0].{topologyKey, whenUnsatisfiable}: Duplicate "
                    + #"value: "{zone, ScheduleAnyway}""#
            ]
        ),
        (
            #""hostUsers":false,"hostPID":true"#,
            ["spec.HostPID: Forbidden: when `pod.Spec.HostUsers` is false"]
        ),
        (
            #""affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{}}}"#,
            [
                "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
                    + "nodeSelectorTerms: Required value: must have at least one node selector term"
            ]
        ),
        (
            #""ephemeralContainers":[{"name":"e","image":"b","targetContainerName":"z"}]"#,
            [
                #"spec.ephemeralContainers[0].targetContainerName: Not found: "z""#,
                "spec.ephemeralContainers: Forbidden: cannot be set on create",
            ]
        ),
        (
            #""ephemeralContainers":[{"name":"e","image":"b","ports":[{"containerPort":1}]}]"#,
            [
                "spec.ephemeralContainers[0].ports: Forbidden: cannot be set for an Ephemeral "
                    + "Container",
                "spec.ephemeralContainers: Forbidden: cannot be set on create",
            ]
        ),
        (
            #""initContainers":[{"name":"i","image":"b","resizePolicy":"#
                + #"[{"resourceName":"cpu","restartPolicy":"RestartContainer"}]}]"#,
            [
                "spec.initContainers[0].resizePolicy[0].restartPolicy: Invalid value: "
                    + #""RestartContainer": must not be set to 'RestartContainer' for "#
                    + "non-sidecar initContainers"
            ]
        ),
        (
            #""nodeName":"n","schedulingGates":[{"name":"g"}]"#,
            ["spec.nodeName: Forbidden: cannot be set until all schedulingGates have been cleared"]
        ),
        (
            #""securityContext":{"runAsUser":-1}"#,
            [
                "spec.securityContext.runAsUser: Invalid value: -1: must be between 0 and "
                    + "2147483647, inclusive"
            ]
        ),
    ])
    func pods(_ fields: String, _ messages: [String]) throws {
        #expect(
            try faults(.pods, #"{"containers":[{"name":"a","image":"b"}],\#(fields)}"#) == messages)
    }
}
