import JSON
import Objects

extension Traefik {
    private static let namespace: String = "kube-system"
    private static let roleName: String = "podmesh:traefik"
    private static let rbacGroup: String = "rbac.authorization.k8s.io"
    /// Not 8080, which Traefik opens by itself for its metrics and API.
    private static let pingPort: Int64 = 8_079
    /// With the instance, so that the Service selects no Pod of a user's own Traefik.
    private static let labels: JSON = [
        "app.kubernetes.io/name": "traefik", "app.kubernetes.io/instance": "podmesh",
    ]

    static func manifests(_ surroundings: Surroundings, apiPort: Int) -> [JSON] {
        let account: JSON = object("v1", "ServiceAccount", in: namespace)
        var service: JSON = object("v1", "Service", in: namespace)
        let ports: [JSON] = surroundings.options.entryPoints.map {
            [
                "name": .string($0.name), "port": .integer(Int64($0.port.number)),
                "protocol": .string($0.port.transport), "targetPort": .string($0.name),
            ]
        }
        service["spec"] = ["type": "LoadBalancer", "selector": labels, "ports": .array(ports)]
        if surroundings.options.preservesClientIP {
            service[path: ["spec", "externalTrafficPolicy"]] = "Local"
        }
        var ingressClass: JSON = object("networking.k8s.io/v1", "IngressClass")
        ingressClass["spec"] = ["controller": controller]
        if surroundings.otherDefaultClass == nil {
            ingressClass[path: ["metadata", "annotations", defaultClassAnnotation]] = "true"
        }
        return [ingressClass, account, role, binding, workload(surroundings, apiPort), service]
    }

    private static func workload(_ surroundings: Surroundings, _ apiPort: Int) -> JSON {
        var metadata: JSON = ["labels": labels]
        if let revision = surroundings.environmentRevision {
            metadata["annotations"] = ["podmesh.io/environment-revision": .string("\(revision)")]
        }
        // Among two servers the replicas are pinned, and would keep their clients waiting.
        if surroundings.hasSeveralServers, !surroundings.options.runsOnEveryNode {
            metadata[path: ["annotations", FailoverPolicy.annotation]] =
                .string(FailoverPolicy.replace.rawValue)
        }
        var spec: JSON = [
            "selector": ["matchLabels": labels],
            "template": ["metadata": metadata, "spec": pod(surroundings, apiPort)],
        ]
        let isDaemonSet: Bool = surroundings.options.runsOnEveryNode
        spec[isDaemonSet ? "updateStrategy" : "strategy"] = [
            "rollingUpdate": ["maxUnavailable": 0, "maxSurge": 1]
        ]
        if !isDaemonSet { spec["replicas"] = 2 }
        var workload: JSON = object(
            "apps/v1", isDaemonSet ? "DaemonSet" : "Deployment", in: namespace)
        workload["spec"] = spec
        return workload
    }

    private static func object(
        _ apiVersion: String, _ kind: String, named name: String = name,
        in namespace: String? = nil
    ) -> JSON {
        var metadata: JSON = ["name": .string(name), "labels": labels]
        if let namespace { metadata["namespace"] = .string(namespace) }
        return ["apiVersion": .string(apiVersion), "kind": .string(kind), "metadata": metadata]
    }

    /// Traefik routes nothing until it has listed each of these, Nodes too.
    private static var role: JSON {
        func rule(_ group: JSON, _ resources: JSON, _ verbs: JSON = ["list", "watch"]) -> JSON {
            ["apiGroups": [group], "resources": resources, "verbs": verbs]
        }
        var role: JSON = object("\(rbacGroup)/v1", "ClusterRole", named: roleName)
        role["rules"] = [
            rule("", ["configmaps", "nodes", "secrets", "services"]),
            rule(.string(group), .array(customResources.map(JSON.string))),
            rule("discovery.k8s.io", ["endpointslices"]),
            rule("networking.k8s.io", ["ingressclasses", "ingresses"]),
            rule("networking.k8s.io", ["ingresses/status"], ["update"]),
        ]
        return role
    }

    private static var binding: JSON {
        var binding: JSON = object("\(rbacGroup)/v1", "ClusterRoleBinding", named: roleName)
        binding["roleRef"] = [
            "apiGroup": .string(rbacGroup), "kind": "ClusterRole", "name": .string(roleName),
        ]
        binding["subjects"] = [
            ["kind": "ServiceAccount", "name": .string(name), "namespace": .string(namespace)]
        ]
        return binding
    }

    private static func pod(_ surroundings: Surroundings, _ apiPort: Int) -> JSON {
        var pod: JSON = [
            "serviceAccountName": .string(name), "priorityClassName": "system-cluster-critical",
            "securityContext": [
                "runAsNonRoot": true, "runAsUser": 65_532, "runAsGroup": 65_532,
                "seccompProfile": ["type": "RuntimeDefault"],
            ],
            "containers": [container(surroundings, apiPort)],
            "tolerations": .array(tolerations.map(\.json)),
        ]
        // Every cluster starts with both replicas on its first node. This change of the template
        // moves one when the second server joins, which a mere preference would never do.
        if surroundings.hasSeveralServers, !surroundings.options.runsOnEveryNode {
            let term: JSON = [
                "topologyKey": "kubernetes.io/hostname", "labelSelector": ["matchLabels": labels],
                "matchLabelKeys": ["pod-template-hash"],
            ]
            pod["affinity"] = [
                "podAntiAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
            ]
        }
        // Traefik may read every Secret.
        let server: JSON = ["key": .string(Node.workerLabel), "operator": "DoesNotExist"]
        pod[path: ["affinity", "nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"]] =
            [
                "nodeSelectorTerms": [["matchExpressions": [server]]]
            ]
        return pod
    }

    private static func container(_ surroundings: Surroundings, _ apiPort: Int) -> JSON {
        let ping: JSON = ["path": "/ping", "port": "ping"]
        let ports: [JSON] = surroundings.options.entryPoints.map {
            [
                "name": .string($0.name), "containerPort": .integer($0.containerPort),
                "protocol": .string($0.port.transport),
            ]
        }
        return [
            "name": .string(name), "image": .string(surroundings.options.image),
            "command": ["traefik"],
            "args": .array(arguments(surroundings).map(JSON.string)),
            // Through the Service, a watch could hang on a dead node and miss that node's death.
            "env": [
                [
                    "name": "KUBERNETES_SERVICE_HOST",
                    "valueFrom": ["fieldRef": ["fieldPath": "status.hostIP"]],
                ],
                ["name": "KUBERNETES_SERVICE_PORT", "value": .string("\(apiPort)")],
            ],
            "envFrom": [["secretRef": ["name": .string(environment.name), "optional": true]]],
            "ports": .array(ports + [["name": "ping", "containerPort": .integer(pingPort)]]),
            // The ping succeeds a moment before the routes are loaded.
            "readinessProbe": [
                "httpGet": ping, "initialDelaySeconds": 2, "periodSeconds": 5, "timeoutSeconds": 5,
            ],
            "livenessProbe": [
                "httpGet": ping, "initialDelaySeconds": 10, "failureThreshold": 6,
                "timeoutSeconds": 5,
            ],
            "resources": ["requests": ["cpu": "50m", "memory": "64Mi"]],
            // The Middleware `buffering` writes to the image's /tmp. With an emptyDir there,
            // `kubectl drain` would refuse the node.
            "securityContext": [
                "allowPrivilegeEscalation": false, "capabilities": ["drop": ["ALL"]],
            ],
        ]
    }

    private static func arguments(_ surroundings: Surroundings) -> [String] {
        let provider: String = "--providers.kubernetesIngress"
        var arguments: [String] = [
            "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
            "--log.level=INFO", "--log.noColor=true",
            "--entryPoints.websecure.http.tls=true",
            "--entryPoints.ping.address=:\(pingPort)", "--ping.entryPoint=ping",
            "\(provider).ingressEndpoint.publishedService=\(namespace)/\(name)",
            "\(provider).allowEmptyServices=true", "\(provider).strictPrefixMatching=true",
            // By default the Pods of a dead node get requests for 2 s more, which hang for 30 s.
            "--providers.providersThrottleDuration=100ms",
            // Linux repeats a lost SYN after 1 s, and again after 3 s at most.
            "--serversTransport.forwardingTimeouts.dialTimeout=4s",
        ]
        arguments += surroundings.options.entryPoints.map {
            "--entryPoints.\($0.name).address=:\($0.containerPort)/"
                + $0.port.transport.lowercased()
        }
        for entryPoint in ["web", "websecure"] {
            let lifeCycle: String = "--entryPoints.\(entryPoint).transport.lifeCycle"
            // Nodes send it new connections until they learn that it terminates.
            arguments += [
                "\(lifeCycle).requestAcceptGraceTimeout=2s", "\(lifeCycle).graceTimeOut=20s",
                "--entryPoints.\(entryPoint).asDefault=true",
                // It bounds a whole upload.
                "--entryPoints.\(entryPoint).transport.respondingTimeouts.readTimeout=1h",
            ]
        }
        // Otherwise it also serves Ingresses without a class, and those of any other Traefik.
        if surroundings.hasOtherClass { arguments.append("\(provider).ingressClass=\(name)") }
        if surroundings.hasCRDs {
            arguments.append("--providers.kubernetesCRD.allowEmptyServices=true")
            if surroundings.hasOtherTraefik {
                arguments.append("--providers.kubernetesCRD.ingressClass=\(name)")
            }
        }
        return arguments + surroundings.options.arguments
    }
}
