import Base
import JSON

/// The names and types of the fields in the `spec` of each ``TraefikKind``, as of Traefik 3.7.
///
/// CRDs without types would not do: Traefik decodes each kind as one list, so a single number in
/// place of a string would stop the routes of all namespaces.
enum TraefikSchemas {
    static var ingressRoute: JSON {
        let observability: JSON = object(
            strings: "traceVerbosity", booleans: "accessLogs metrics tracing")
        let fields: JSON = object(
            extending: route, strings: "kind",
            ["observability": observability, "services": list(service)])
        return object(extending: router(fields), ["parentRefs": list(reference), "tls": routerTLS])
    }

    static var ingressRouteTCP: JSON {
        let service: JSON = object(
            extending: backend, strings: "serversTransport", integers: "terminationDelay",
            booleans: "tls", intOrStrings: "port!", ["proxyProtocol": object(integers: "version")])
        return object(
            extending: router(object(extending: route, ["services": list(service)])),
            ["tls": object(extending: routerTLS, booleans: "passthrough")])
    }

    static var ingressRouteUDP: JSON {
        router(object(["services": list(object(extending: backend, intOrStrings: "port!"))]))
    }

    static var traefikService: JSON {
        let group: JSON = object(["services": list(service)])
        let errors: JSON = object(integers: "maxRequestBodyBytes", lists: "status")
        return object([
            "failover": object(["errors!": errors, "fallback!": service, "service!": service]),
            "highestRandomWeight": group, "weighted": object(extending: group, ["sticky": sticky]),
            "mirroring": object(
                extending: service, integers: "maxBodySize", booleans: "mirrorBody",
                ["mirrors": list(object(extending: service, integers: "percent"))]),
        ])
    }

    static var serversTransport: JSON {
        let timeouts: JSON = object(
            intOrStrings: """
                dialTimeout idleConnTimeout pingTimeout readIdleTimeout responseHeaderTimeout
                """)
        return object(
            extending: backendTLS, strings: "maxVersion minVersion",
            integers: "maxIdleConnsPerHost", booleans: "disableHTTP2", lists: "cipherSuites",
            ["forwardingTimeouts": timeouts])
    }

    static var serversTransportTCP: JSON {
        object(
            intOrStrings: "dialKeepAlive dialTimeout terminationDelay",
            ["proxyProtocol": object(integers: "version"), "tls": backendTLS])
    }

    static var tlsOption: JSON {
        object(
            strings: "maxVersion minVersion",
            booleans: "disableSessionTickets preferServerCipherSuites sniStrict",
            lists: "alpnProtocols cipherSuites curvePreferences",
            ["clientAuth": object(strings: "clientAuthType", lists: "secretNames")])
    }

    static var tlsStore: JSON {
        let certificate: JSON = object(strings: "secretName!")
        return object([
            "certificates": list(certificate), "defaultCertificate": certificate,
            "defaultGeneratedCert": object(strings: "resolver", ["domain": domain]),
        ])
    }

    static var middlewareTCP: JSON {
        object([
            "inFlightConn": object(integers: "amount"), "ipAllowList": object(lists: "sourceRange"),
            "ipWhiteList": object(lists: "sourceRange"),
        ])
    }

    static var middleware: JSON {
        let login: JSON = object(strings: "headerField realm secret", booleans: "removeHeader")
        let ranges: JSON = object(lists: "sourceRange", ["ipStrategy": ipStrategy])
        return object([
            "addPrefix": object(strings: "prefix"), "basicAuth": login, "digestAuth": login,
            "buffering": object(
                strings: "retryExpression",
                integers: """
                    maxRequestBodyBytes maxResponseBodyBytes memRequestBodyBytes \
                    memResponseBodyBytes
                    """),
            "chain": object(["middlewares": list(reference)]),
            "circuitBreaker": object(
                strings: "expression", integers: "responseCode",
                intOrStrings: "checkPeriod fallbackDuration recoveryDuration"),
            "compress": object(
                strings: "defaultEncoding", integers: "minResponseBodyBytes",
                lists: "encodings excludedContentTypes includedContentTypes"),
            "contentType": object(booleans: "autoDetect"),
            "encodedCharacters": object(
                booleans: """
                    allowEncodedBackSlash allowEncodedHash allowEncodedNullCharacter \
                    allowEncodedPercent allowEncodedQuestionMark allowEncodedSemicolon \
                    allowEncodedSlash
                    """),
            "errors": object(
                strings: "query", lists: "errorRequestHeaders status",
                ["service": service, "statusRewrites": map(["type": "integer"])]),
            "forwardAuth": forwardAuth, "grpcWeb": object(lists: "allowOrigins"),
            "headers": headers,
            "inFlightReq": object(integers: "amount", ["sourceCriterion": sourceCriterion]),
            "ipAllowList": object(extending: ranges, integers: "rejectStatusCode"),
            "ipWhiteList": ranges, "passTLSClientCert": clientCertificate,
            "plugin": map(["x-kubernetes-preserve-unknown-fields": true]), "rateLimit": rateLimit,
            "redirectRegex": object(strings: "regex replacement", booleans: "permanent"),
            "redirectScheme": object(strings: "port scheme", booleans: "permanent"),
            "replacePath": object(strings: "path"),
            "replacePathRegex": object(strings: "regex replacement"),
            "retry": object(
                integers: "attempts maxRequestBodyBytes",
                booleans: "disableRetryOnNetworkError retryNonIdempotentMethod",
                intOrStrings: "initialInterval timeout", lists: "status"),
            "stripPrefix": object(booleans: "forceSlash", lists: "prefixes"),
            "stripPrefixRegex": object(lists: "regex"),
        ])
    }

    // MARK: Parts

    private static var forwardAuth: JSON {
        object(
            strings: "address authResponseHeadersRegex authSigninURL headerField",
            integers: "maxBodySize maxResponseBodySize",
            booleans: """
                forwardBody preserveLocationHeader preserveRequestMethod trustForwardHeader
                """, lists: "addAuthCookiesToResponse authRequestHeaders authResponseHeaders",
            ["tls": object(extending: clientTLS, booleans: "caOptional")])
    }

    private static var headers: JSON {
        object(
            strings: """
                contentSecurityPolicy contentSecurityPolicyReportOnly customBrowserXSSValue \
                customFrameOptionsValue featurePolicy permissionsPolicy publicKey \
                referrerPolicy sslHost
                """, integers: "accessControlMaxAge stsSeconds",
            booleans: """
                accessControlAllowCredentials addVaryHeader browserXssFilter \
                contentTypeNosniff forceSTSHeader frameDeny isDevelopment sslForceHost \
                sslRedirect sslTemporaryRedirect stsIncludeSubdomains stsPreload
                """,
            lists: """
                accessControlAllowHeaders accessControlAllowMethods \
                accessControlAllowOriginList accessControlAllowOriginListRegex \
                accessControlExposeHeaders allowedHosts hostsProxyHeaders
                """, maps: "customRequestHeaders customResponseHeaders sslProxyHeaders")
    }

    private static var clientCertificate: JSON {
        let issuer: JSON = object(
            booleans: """
                commonName country domainComponent locality organization province \
                serialNumber
                """)
        let info: JSON = object(
            booleans: "notAfter notBefore sans serialNumber",
            [
                "issuer": issuer,
                "subject": object(extending: issuer, booleans: "organizationalUnit"),
            ])
        return object(booleans: "pem", ["info": info])
    }

    private static var rateLimit: JSON {
        let redis: JSON = object(
            strings: "secret", integers: "db maxActiveConns minIdleConns poolSize",
            intOrStrings: "dialTimeout readTimeout writeTimeout", lists: "endpoints",
            ["tls": clientTLS])
        return object(
            integers: "average burst", intOrStrings: "period",
            ["redis": redis, "sourceCriterion": sourceCriterion])
    }

    private static var sourceCriterion: JSON {
        object(strings: "requestHeaderName", booleans: "requestHost", ["ipStrategy": ipStrategy])
    }

    private static var ipStrategy: JSON {
        object(integers: "depth ipv6Subnet", lists: "excludedIPs")
    }

    private static var clientTLS: JSON {
        object(strings: "caSecret certSecret", booleans: "insecureSkipVerify")
    }

    private static var route: JSON {
        object(strings: "match! syntax", integers: "priority", ["middlewares": list(reference)])
    }

    private static var routerTLS: JSON {
        object(
            strings: "certResolver secretName",
            ["domains": list(domain), "options": reference, "store": reference])
    }

    private static var service: JSON {
        let healthCheck: JSON = object(
            strings: "hostname method mode path scheme", integers: "port status",
            booleans: "followRedirects", intOrStrings: "interval timeout unhealthyInterval",
            maps: "headers")
        let passive: JSON = object(integers: "maxFailedAttempts", intOrStrings: "failureWindow")
        return object(
            extending: backend, strings: "kind scheme serversTransport strategy",
            booleans: "passHostHeader", intOrStrings: "port",
            [
                "healthCheck": healthCheck, "passiveHealthCheck": passive, "sticky": sticky,
                "middlewares": list(reference),
                "responseForwarding": object(strings: "flushInterval"),
            ])
    }

    private static var sticky: JSON {
        let cookie: JSON = object(
            strings: "domain name path sameSite", integers: "maxAge", booleans: "httpOnly secure")
        return object(["cookie": cookie])
    }

    private static var backend: JSON {
        object(extending: reference, integers: "weight", booleans: "nativeLB nodePortLB")
    }

    private static var backendTLS: JSON {
        object(
            strings: "peerCertURI serverName", booleans: "insecureSkipVerify",
            lists: "certificatesSecrets rootCAsSecrets",
            [
                "rootCAs": list(object(strings: "configMap secret")),
                "spiffe": object(strings: "trustDomain", lists: "ids"),
            ])
    }

    private static var domain: JSON { object(strings: "main", lists: "sans") }

    private static var reference: JSON { object(strings: "name! namespace") }

    private static func router(_ route: JSON) -> JSON {
        object(strings: "ingressClassName", lists: "entryPoints", ["routes!": list(route)])
    }

    // MARK: Notation

    /// Field names are separated by spaces, and a required one ends in `!`. The `lists` and `maps`
    /// hold strings.
    private static func object(
        extending base: JSON = ["type": "object"], strings: String = "", integers: String = "",
        booleans: String = "", intOrStrings: String = "", lists: String = "", maps: String = "",
        _ others: KeyValuePairs<String, JSON> = [:]
    ) -> JSON {
        let string: JSON = ["type": "string"]
        let groups: [(String, JSON)] = [
            (strings, string), (integers, ["type": "integer"]), (booleans, ["type": "boolean"]),
            (intOrStrings, ["x-kubernetes-int-or-string": true]), (lists, list(string)),
            (maps, map(string)),
        ]
        var schema: JSON = base
        for (names, type) in groups + others.map({ ($0.key, $0.value) }) {
            for word in names.splitBytes(separator: " ") {
                let name: String = String(word.prefix(beforeByte: "!"))
                schema[path: ["properties", name]] = type
                guard word.hasByteSuffix("!") else { continue }
                schema["required"] = .array((schema["required"]?.array ?? []) + [.string(name)])
            }
        }
        return schema
    }

    private static func list(_ item: JSON) -> JSON { ["type": "array", "items": item] }

    private static func map(_ value: JSON) -> JSON {
        ["type": "object", "additionalProperties": value]
    }
}
