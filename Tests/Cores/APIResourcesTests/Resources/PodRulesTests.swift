import APIResources
import APISchema
import JSON
import Objects
import Testing

/// Specs with one fault each, and how its message begins.
@Suite struct PodRulesTests {
    private func complete(
        _ spec: String, labels: JSON = [:], _ resource: Resource = .pods
    ) throws -> JSON {
        let definition = try #require(ResourceRegistry.builtIn[resource])
        let manifest: JSON = [
            "metadata": ["name": "web", "namespace": "default", "labels": labels],
            "spec": try JSON(parsing: spec),
        ]
        var document = try definition.decode(manifest, .strict).document
        definition.applyDefaults(&document)
        definition.prepareForCreate(&document)
        return document
    }

    private func faults(of document: JSON, _ resource: Resource = .pods) throws -> [String] {
        try #require(ResourceRegistry.builtIn[resource]).validateCreate(document).map(\.message)
    }

    private func expect(
        _ spec: String, _ message: String, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let found = try faults(of: complete(spec))
        let isExpected = found.count == (message.isEmpty ? 0 : 1)
            && found.allSatisfy { $0.hasPrefix(message) }
        #expect(isExpected, "\(found)", sourceLocation: sourceLocation)
    }

    private static let container = #""containers":[{"name":"a","image":"b"}]"#

    @Test(arguments: [
        (#""imagePullSecrets":[{"name":"x"},{"name":"x"}]"#, ""),
        (
            #""affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":"#
                + #"{"nodeSelectorTerms":[{"matchFields":[{"key":"x","operator":"In","#
                + #""values":["a"]}]}]}}}"#,
            "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
                + #"nodeSelectorTerms[0].matchFields[0].key: Invalid value: "x": not a valid "#
                + "field selector key"
        ),
        (
            #""affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":"#
                + #"{"nodeSelectorTerms":[{"matchExpressions":[{"key":"x","operator":"In","#
                + #""values":["a b"]}]}]}}}"#,
            "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
                + #"nodeSelectorTerms[0].matchExpressions[0].values[0]: Invalid value: "a b": "#
        ),
        (
            #""affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":"#
                + #"[{"topologyKey":"x","matchLabelKeys":["a"]}]}}"#,
            "spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]."
                + "matchLabelKeys: Forbidden: must not be specified when labelSelector is not set"
        ),
        (
            #""affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":"#
                + #"[{"topologyKey":"x","namespaces":["A"]}]}}"#,
            "spec.affinity.podAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]."
                + #"namespace: Invalid value: "A": "#
        ),
        (
            #""tolerations":[{"key":"a","operator":"Gt","value":"5"}]"#,
            #"spec.tolerations[0].operator: Unsupported value: "Gt": supported values: "Equal", "#
                + #""Exists""#
        ),
        (#""dnsConfig":{"searches":["a_b.example.","_tcp.x","."]}"#, ""),
        (
            #""dnsConfig":{"searches":["a_"]}"#,
            #"spec.dnsConfig.searches[0]: Invalid value: "a_": a lowercase RFC 1123 subdomain "#
                + "must consist of lower case alphanumeric characters, '_', '-' or '.'"
        ),
        (#""nodeName":"N_1""#, #"spec.nodeName: Invalid value: "N_1": "#),
        (
            #""hostNetwork":true,"hostnameOverride":"x""#,
            "spec.hostnameOverride: Forbidden: may not be specified when hostNetwork is true"
        ),
        (
            #""hostnameOverride":"\#(String(repeating: "a", count: 65))""#,
            "spec.hostnameOverride: Too long: may not be more than 64 bytes"
        ),
        (
            #""hostNetwork":true,"securityContext":{"sysctls":[{"name":"net/x","value":"1"}]}"#,
            #"spec.securityContext.sysctls[0].name: Invalid value: "net/x": may not be specified "#
                + "when 'hostNetwork' is true"
        ),
        (
            #""hostIPC":true,"securityContext":{"sysctls":[{"name":"kernel.sem","value":"1"}]}"#,
            #"spec.securityContext.sysctls[0].name: Invalid value: "kernel.sem": may not be "#
                + "specified when 'hostIPC' is true"
        ),
        (
            #""securityContext":{"appArmorProfile":{"type":"Localhost"}}"#,
            "spec.securityContext.appArmorProfile.localhostProfile: Required value: must be set "
                + "when AppArmor type is Localhost"
        ),
        (
            #""securityContext":{"appArmorProfile":{"type":"Unconfined","localhostProfile":"x"}}"#,
            #"spec.securityContext.appArmorProfile.localhostProfile: Invalid value: "x": can only "#
                + "be set when AppArmor type is Localhost"
        ),
        (
            #""securityContext":{"seccompProfile":{"type":"Localhost","localhostProfile":"../x"}}"#,
            #"spec.securityContext.seccompProfile.localhostProfile: Invalid value: "../x": must "#
                + "not contain '..'"
        ),
    ])
    func aPodsFieldWithAFaultIsRefused(_ fields: String, _ message: String) throws {
        try expect("{\(Self.container),\(fields)}", message)
    }

    @Test(arguments: [
        (
            #""downwardAPI":{"items":[{"path":"x"}]}"#,
            ".downwardAPI: Required value: one of fieldRef and resourceFieldRef is required"
        ),
        (
            #""downwardAPI":{"items":[{"path":"x","fieldRef":{"fieldPath":"spec.nodeName"}}]}"#,
            #".downwardAPI.fieldRef.fieldPath: Unsupported value: "spec.nodeName": supported "#
                + #"values: "metadata.annotations", "metadata.labels", "metadata.name", "#
                + #""metadata.namespace", "metadata.uid""#
        ),
        (
            #""downwardAPI":{"items":[{"path":"x","#
                + #""fieldRef":{"fieldPath":"metadata.labels['a']"}}]}"#,
            ""
        ),
        (
            #""projected":{"sources":[{"downwardAPI":{"items":[{"path":"x","#
                + #""resourceFieldRef":{"resource":"limits.cpu"}}]}}]}"#,
            ".projected.sources[0].downwardAPI.resourceFieldRef.containerName: Required value"
        ),
        (#""projected":{"sources":[{}]}"#, ""),
        (
            #""projected":{"sources":[{"configMap":{"name":"c"},"secret":{"name":"s"}}]}"#,
            ".projected.sources[0]: Forbidden: may not specify more than 1 volume type per source"
        ),
        (
            #""downwardAPI":{"items":[{"path":"/x","fieldRef":{"fieldPath":"metadata.name"}}]}"#,
            #".downwardAPI.path: Invalid value: "/x": must be a relative path"#
        ),
        (
            #""gitRepo":{"repository":"r","directory":"a/../b"}"#,
            #".gitRepo.directory: Invalid value: "a/../b": must not contain '..'"#
        ),
        (
            #""csi":{"driver":"Example.com","nodePublishSecretRef":{}}"#,
            ".csi.nodePublishSecretRef.name: Required value"
        ),
        (
            #""projected":{"sources":[{"secret":{"name":"s","items":[{"key":"k","path":"x"}]}},"#
                + #"{"configMap":{"name":"c","items":[{"key":"k","path":"x"}]}}]}"#,
            #".projected: Invalid value: "c": conflicting duplicate paths"#
        ),
        (
            #""ephemeral":{"volumeClaimTemplate":{"spec":"#
                + #"{"resources":{"requests":{"storage":"1Gi"}}}}}"#,
            ".ephemeral.volumeClaimTemplate.spec.accessModes: Required value: at least 1 access "
                + "mode is required"
        ),
        (
            #""ephemeral":{"volumeClaimTemplate":{"metadata":{"name":"x","labels":{"a":"b"}},"#
                + #""spec":{"accessModes":["ReadWriteOnce"],"#
                + #""resources":{"requests":{"storage":"1Gi"}}}}}"#,
            ".ephemeral.volumeClaimTemplate.metadata.name: Forbidden: cannot be set"
        ),
        (#""iscsi":{"iqn":"iqn.2001-04.com.example:a","targetPortal":"a"}"#, ""),
        (#""emptyDir":{"medium":"Odd"}"#, ""),
        (#""image":{"pullPolicy":"Never"}"#, ".image.reference: Required value"),
        (
            #""secret":{"secretName":"s","defaultMode":644}"#,
            ".secret.defaultMode: Invalid value: 644: must be a number between 0 and 0777 (octal), "
                + "both inclusive"
        ),
    ])
    func aVolumeWithAFaultIsRefused(_ source: String, _ message: String) throws {
        let volumes = #""volumes":[{"name":"v",\#(source)}]"#
        try expect(
            "{\(Self.container),\(volumes)}", message.isEmpty ? "" : "spec.volumes[0]" + message)
    }

    @Test(arguments: [
        (
            #""resources":{"requests":{"example.com/gpu":"1"}}"#,
            "resources.limits: Required value: Limit must be set for non overcommitable resources"
        ),
        (
            #""resources":{"limits":{"hugepages-2Mi":"4Mi"}}"#,
            "resources: Forbidden: HugePages require cpu or memory"
        ),
        (
            #""resources":{"limits":{"cpu":"1","hugepages-2Mi":"4Mi"},"#
                + #""requests":{"hugepages-2Mi":"2Mi"}}"#,
            #"resources.requests: Invalid value: "2Mi": must be equal to hugepages-2Mi limit of "#
                + "4Mi"
        ),
        (
            #""lifecycle":{"preStop":{"sleep":{"seconds":60}}}"#,
            "lifecycle.preStop.sleep: Invalid value: 60: must be non-negative and less than "
                + "terminationGracePeriodSeconds (30)"
        ),
        (#""lifecycle":{"preStop":{"sleep":{}}}"#, ""),
        (
            #""readinessProbe":{"tcpSocket":{"port":1},"terminationGracePeriodSeconds":5}"#,
            "readinessProbe.terminationGracePeriodSeconds: Invalid value: 5: must not be set for "
                + "readinessProbes"
        ),
        (
            #""livenessProbe":{"tcpSocket":{"port":1},"terminationGracePeriodSeconds":-1}"#,
            "livenessProbe.terminationGracePeriodSeconds: Invalid value: -1: must be greater than 0"
        ),
        (
            #""livenessProbe":{"tcpSocket":{"port":1},"periodSeconds":-1}"#,
            "livenessProbe.periodSeconds: Invalid value: -1: must be greater than or equal to 0"
        ),
        (
            #""ports":[{"containerPort":80,"hostPort":70000}]"#,
            "ports[0].hostPort: Invalid value: 70000: must be between 1 and 65535, inclusive"
        ),
        (
            #""livenessProbe":{"httpGet":{"port":1,"httpHeaders":"#
                + #"[{"name":"X-1"},{"name":"a b"}]}}"#,
            #"livenessProbe.httpGet.httpHeaders: Invalid value: "a b": a valid HTTP header must "#
        ),
        (
            #""resizePolicy":[{"resourceName":"cpu","restartPolicy":"NotRequired"},"#
                + #"{"resourceName":"cpu","restartPolicy":"NotRequired"}]"#,
            #"resizePolicy[1]: Duplicate value: "cpu""#
        ),
        (
            #""resizePolicy":[{"resourceName":"gpu","restartPolicy":"NotRequired"}]"#,
            #"resizePolicy: Unsupported value: "gpu": supported values: "cpu", "memory""#
        ),
        (
            #""restartPolicyRules":[{"action":"Restart","#
                + #""exitCodes":{"operator":"In","values":[1]}}]"#,
            "restartPolicy: Required value: must specify restartPolicy when restart rules are used"
        ),
        (
            #""restartPolicy":"Never","restartPolicyRules":[{"action":"Restart"}]"#,
            "restartPolicyRules[0].exitCodes: Required value: must be specified"
        ),
        (
            #""env":[{"name":"A","valueFrom":{"configMapKeyRef":{"name":"A_b","key":"k"}}}]"#,
            #"env[0].valueFrom.configMapKeyRef.name: Invalid value: "A_b": a lowercase RFC 1123 "#
        ),
        (
            #""envFrom":[{"secretRef":{"name":"A_b"}}]"#,
            #"envFrom[0].secretRef.name: Invalid value: "A_b": a lowercase RFC 1123 "#
        ),
        (#""image":" b""#, #"image: Invalid value: " b": must not have leading or trailing "#),
    ])
    func aContainersFieldWithAFaultIsRefused(_ fields: String, _ message: String) throws {
        try expect(
            #"{"containers":[{"image":"b","name":"a",\#(fields)}]}"#,
            message.isEmpty ? "" : "spec.containers[0]." + message)
    }

    private static let volumes =
        #""volumes":[{"name":"e","emptyDir":{}},{"name":"c","configMap":{"name":"c"}},"#
        + #"{"name":"p","persistentVolumeClaim":{"claimName":"p"}}]"#

    @Test(arguments: [
        (#""volumeMounts":[{"name":"e","mountPath":"/e","subPath":"..data/x"}]"#, ""),
        (
            #""volumeMounts":[{"name":"e","mountPath":"/e","subPath":"a/../b"}]"#,
            #"volumeMounts[0].subPath: Invalid value: "a/../b": must not contain '..'"#
        ),
        (
            #""volumeMounts":[{"name":"e","mountPath":"/e","recursiveReadOnly":"Enabled"}]"#,
            "volumeMounts[0].recursiveReadOnly: Forbidden: may only be specified when readOnly is "
                + "true"
        ),
        (
            #""volumeMounts":[{"name":"e","mountPath":"/e","readOnly":true,"#
                + #""recursiveReadOnly":"Enabled","mountPropagation":"HostToContainer"}]"#,
            "volumeMounts[0].recursiveReadOnly: Forbidden: may only be specified when "
                + "mountPropagation is None or not specified"
        ),
        (#""volumeDevices":[{"name":"p","devicePath":"/dev/p"}]"#, ""),
        (
            #""volumeDevices":[{"name":"e","devicePath":"/dev/p"}]"#,
            #"volumeDevices[0].name: Invalid value: "e": can only use volume source type of "#
                + "PersistentVolumeClaim or Ephemeral for block mode"
        ),
        (
            #""volumeDevices":[{"name":"p","devicePath":"/a"},{"name":"p","devicePath":"/b"}]"#,
            #"volumeDevices[1].name: Invalid value: "p": must be unique"#
        ),
        (
            #""env":[{"name":"A","valueFrom":{"fileKeyRef":"#
                + #"{"volumeName":"x","path":"f","key":"k"}}}]"#,
            #"env[0].valueFrom.fileKeyRef.volumeName: Not found: "x""#
        ),
        (
            #""env":[{"name":"A","valueFrom":{"fileKeyRef":"#
                + #"{"volumeName":"c","path":"f","key":"k"}}}]"#,
            #"env[0].valueFrom.fileKeyRef.volumeName: Invalid value: "c": referenced volume must "#
                + "be of type emptyDir"
        ),
    ])
    func aWrongUseOfAVolumeIsRefused(_ fields: String, _ message: String) throws {
        try expect(
            #"{"containers":[{"name":"a","image":"b",\#(fields)}],\#(Self.volumes)}"#,
            message.isEmpty ? "" : "spec.containers[0]." + message)
    }

    @Test func aFaultyVolumeCannotBeMounted() throws {
        let mount = #""volumeMounts":[{"name":"v","mountPath":"/v"}]"#
        let found = try faults(
            of: complete(
                #"{"containers":[{"name":"a","image":"b",\#(mount)}],"#
                    + #""volumes":[{"name":"v","configMap":{}}]}"#))
        #expect(
            found == [
                "spec.volumes[0].configMap.name: Required value",
                #"spec.containers[0].volumeMounts[0].name: Not found: "v""#,
            ])
    }

    @Test func aDeviceAndAFolderLieApart() throws {
        let found = try faults(
            of: complete(
                #"{"containers":[{"name":"a","image":"b","#
                    + #""volumeMounts":[{"name":"p","mountPath":"/p"}],"#
                    + #""volumeDevices":[{"name":"p","devicePath":"/p"}]}],\#(Self.volumes)}"#))
        #expect(
            found == [
                #"spec.containers[0].volumeMounts[0].name: Invalid value: "p": must not already "#
                    + "exist in volumeDevices",
                #"spec.containers[0].volumeMounts[0].mountPath: Invalid value: "/p": must not "#
                    + "already exist as a path in volumeDevices",
                #"spec.containers[0].volumeDevices[0].name: Invalid value: "p": must not already "#
                    + "exist in volumeMounts",
                #"spec.containers[0].volumeDevices[0].devicePath: Invalid value: "/p": must not "#
                    + "already exist as a path in volumeMounts",
            ])
    }

    @Test(arguments: [
        (
            #"{"requests":{"cpu":"100m"}}"#,
            #"requests[cpu]: Invalid value: "100m": must be greater than or equal to aggregate "#
                + "container requests of 500m"
        ),
        (
            #"{"limits":{"cpu":"1"}}"#,
            #"containers[0][cpu].limits: Invalid value: "2": must be less than or equal to pod "#
                + "limits of 1"
        ),
        (
            #"{"limits":{"ephemeral-storage":"1Gi"}}"#,
            #"limits[ephemeral-storage]: Unsupported value: "ephemeral-storage": supported "#
                + #"values: "cpu", "hugepages-", "memory""#
        ),
        (
            #"{"claims":[{"name":"x"}]}"#,
            "claims: Forbidden: claims may not be set for Resources at pod-level"
        ),
    ])
    func theContainersFitIntoTheirPod(_ resources: String, _ message: String) throws {
        try expect(
            #"{"containers":[{"name":"a","image":"b","resources":"#
                + #"{"limits":{"cpu":"2"},"requests":{"cpu":"500m"}}}],"resources":\#(resources)}"#,
            "spec.resources." + message)
    }

    @Test func aPodAsksForWhatItsContainersDo() throws {
        let pod = try complete(
            #"{"resources":{"limits":{"cpu":"2","memory":"1Gi"}},"containers":["#
                + #"{"name":"a","image":"b","resources":{"requests":{"cpu":"100m"}}},"#
                + #"{"name":"c","image":"b","resources":{"requests":{"cpu":"200m"}}}]}"#)
        #expect(pod["spec"]?["resources"]?["requests"] == ["cpu": "300m", "memory": "1Gi"])
    }

    @Test func aContainerOfAPodThatNeverRestartsIsResizedInPlace() throws {
        try expect(
            #"{"restartPolicy":"Never","containers":[{"name":"a","image":"b","resizePolicy":"#
                + #"[{"resourceName":"cpu","restartPolicy":"RestartContainer"}]}]}"#,
            #"spec.containers[0].resizePolicy: Invalid value: "RestartContainer": must be "#
                + "'NotRequired' when pod `restartPolicy` is 'Never'")
    }

    @Test func initContainersTakePortsOfTheMachineInTurn() throws {
        let port = #"{"containerPort":80,"hostPort":80}"#
        func spec(_ ports: String) -> String {
            #"{"containers":[{"name":"a","image":"b","ports":[\#(port)]}],"initContainers":["#
                + #"{"name":"i","image":"b","ports":[\#(port)]},"#
                + #"{"name":"j","image":"b","ports":[\#(ports)]}]}"#
        }
        try expect(spec(port), "")
        try expect(
            spec("\(port),\(port)"),
            #"spec.initContainers[1].ports[1].hostPort: Duplicate value: "TCP//80""#)
    }

    @Test func anImageVolumeIsPulledAsContainersImagesAre() throws {
        for (image, policy) in [("files", "Always"), ("files:1", "IfNotPresent")] {
            let pod = try complete(
                #"{\#(Self.container),"volumes":[{"name":"v","image":{"reference":"\#(image)"}}]}"#)
            #expect(pod["spec"]?["volumes"]?[0]?["image"]?["pullPolicy"]?.string == policy)
        }
    }

    private static let spread =
        #""topologySpreadConstraints":[{"maxSkew":1,"topologyKey":"zone","whenUnsatisfiable":"#
        + #""DoNotSchedule","matchLabelKeys":["app"],"labelSelector":{"matchLabels":"#

    @Test func labelsThatAreNamedByTheirKeysBecomePartOfTheSelector() throws {
        let affinity =
            #""affinity":{"podAntiAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":["#
            + #"{"weight":1,"podAffinityTerm":{"topologyKey":"zone","labelSelector":{},"#
            + #""matchLabelKeys":["app"],"mismatchLabelKeys":["team","gone"]}}]}}"#
        let pod = try complete(
            #"{\#(Self.container),\#(Self.spread){"a":"b"}}}],\#(affinity)}"#,
            labels: ["app": "web", "team": "x"])
        #expect(try faults(of: pod) == [])
        let app: JSON = ["key": "app", "operator": "In", "values": ["web"]]
        let team: JSON = ["key": "team", "operator": "NotIn", "values": ["x"]]
        let constraint = pod["spec"]?["topologySpreadConstraints"]?[0]
        #expect(
            constraint?["labelSelector"]
                == ["matchLabels": ["a": "b"], "matchExpressions": [app]])
        let term = pod["spec"]?["affinity"]?["podAntiAffinity"]?[
            "preferredDuringSchedulingIgnoredDuringExecution"]?[0]?["podAffinityTerm"]
        #expect(term?["labelSelector"] == ["matchExpressions": [app, team]])
    }

    @Test func aTemplateIsJudgedLessThanAPod() throws {
        let spec = #"{"containers":[{"name":"a","image":" b"}],\#(Self.spread){"app":"web"}}}]}"#
        let found = try faults(of: complete(spec, labels: ["app": "web"]))
        #expect(
            found == [
                #"spec.containers[0].image: Invalid value: " b": must not have leading or "#
                    + "trailing whitespace",
                #"spec.topologySpreadConstraints[0][0]: Invalid value: "app": exists in both "#
                    + "matchLabelKeys and labelSelector",
            ])
        let deployment = try complete(
            #"{"selector":{"matchLabels":{"app":"web"}},"template":{"metadata":"#
                + #"{"labels":{"app":"web"}},"spec":\#(spec)}}"#, .deployments)
        #expect(try faults(of: deployment, .deployments) == [])
    }

    @Test func someAnnotationsMeanSomething() throws {
        let definition = try #require(ResourceRegistry.builtIn[.pods])
        let cost = "controller.kubernetes.io/pod-deletion-cost"
        let mirror = "kubernetes.io/config.mirror"
        let plain = try complete("{\(Self.container)}")
        func annotated(_ name: String, _ value: String) -> JSON {
            var pod = plain
            pod[path: ["metadata", "annotations"]] = [name: .string(value)]
            return pod
        }
        for (value, isGood) in [("-5", true), ("0", true), ("+5", false), ("3000000000", false)] {
            let refusal = "metadata.annotations[\(cost)]: Invalid value: \"\(value)\": must be a "
                + "32bit integer"
            let pod = annotated(cost, value)
            #expect(try faults(of: pod) == (isGood ? [] : [refusal]))
            #expect(definition.validateUpdate(pod, from: plain).isEmpty == isGood)
            #expect(definition.validateUpdate(pod, from: pod).isEmpty)
        }
        let mirrored = annotated(mirror, "x")
        #expect(
            try faults(of: mirrored) == [
                #"metadata.annotations[\#(mirror)]: Invalid value: "x": must set spec.nodeName if "#
                    + "mirror pod annotation is set"
            ])
        #expect(
            definition.validateUpdate(
                mirrored, from: mirrored, subresource: "ephemeralcontainers"
            ).map(\.body) == ["Forbidden: static pods do not support ephemeral containers"])
        #expect(
            definition.validateUpdate(mirrored, from: plain).map(\.message)
                == [
                    "metadata.annotations[\(mirror)]: Forbidden: may not add mirror pod annotation"
                ])
        #expect(
            definition.validateUpdate(plain, from: mirrored).map(\.message) == [
                "metadata.annotations[\(mirror)]: Forbidden: may not remove or update mirror pod "
                    + "annotation"
            ])
    }

    @Test func annotationsSayWhatTheFieldsSay() throws {
        let definition = try #require(ResourceRegistry.builtIn[.pods])
        let appArmor = "container.apparmor.security.beta.kubernetes.io/"
        let seccomp = "seccomp.security.alpha.kubernetes.io/pod"
        let plain = try complete(
            "{\(Self.container),"
                + #""securityContext":{"seccompProfile":{"type":"RuntimeDefault"},"#
                + #""appArmorProfile":{"type":"Localhost","localhostProfile":"x"}}}"#)
        let container = plain[path: ["spec", "containers"]]?[0]?["name"]?.string ?? ""
        let place = "spec.containers[0].securityContext.appArmorProfile"
        for (name, value, fault) in [
            (appArmor + container, "localhost/x", nil),
            (
                appArmor + container, "localhost/y",
                "\(place).localhostProfile: Forbidden: apparmor profile in annotation and field "
                    + "must match"
            ),
            (
                appArmor + container, "unconfined",
                "\(place).type: Forbidden: apparmor type in annotation and field must match"
            ),
            (
                appArmor + "none", "unconfined",
                "metadata.annotations[\(appArmor)none]: Invalid value: \"none\": container not "
                    + "found"
            ),
            (seccomp, "docker/default", nil),
            (
                seccomp, "unconfined",
                "spec.securityContext.seccompProfile.type: Forbidden: seccomp type in annotation "
                    + "and field must match"
            ),
            (
                seccomp, "odd",
                "metadata.annotations.\(seccomp): Invalid value: \"odd\": must be a valid seccomp "
                    + "profile"
            ),
        ] as [(String, String, String?)] {
            var pod = plain
            pod[path: ["metadata", "annotations"]] = [name: .string(value)]
            #expect(definition.validateCreate(pod).map(\.message) == (fault.map { [$0] } ?? []))
            #expect(
                definition.validateUpdate(pod, from: plain).map(\.body)
                    == (name == seccomp ? [] : ["Forbidden: may not add AppArmor annotations"]))
        }
    }
}
