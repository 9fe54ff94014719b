import APISchema
import APITypes
import JSON
import Objects

extension ResourceDefinition {
    static let endpoints = ResourceDefinition(
        .endpoints, singularName: "endpoints", shortNames: ["ep"], schema: CoreV1.endpoints,
        columns: EndpointTable.endpointsColumns,
        strategy: ResourceStrategy(
            allowsCreateOnUpdate: true,
            validate: { document, v in
                v.each("subsets", of: document) { v, subset in
                    if subset.list("addresses").isEmpty, subset.list("notReadyAddresses").isEmpty {
                        v.required("must specify `addresses` or `notReadyAddresses`")
                    }
                    for list in ["addresses", "notReadyAddresses"] {
                        v.each(list, of: subset) { v, address in
                            let text = address.text("ip")
                            guard !text.isEmpty else { return }
                            v.at("ip") { ServiceRules.validateForeignAddress(text, &$0) }
                        }
                    }
                    let count = subset.list("ports").count
                    v.each("ports", of: subset) { v, port in
                        if count > 1, port.text("name").isEmpty { v.at("name") { $0.required() } }
                    }
                }
            },
            cells: EndpointTable.endpointsCells),
        deprecation: "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice")

    static let endpointSlices = ResourceDefinition(
        .endpointSlices, schema: DiscoveryV1.endpointSlice, columns: EndpointTable.sliceColumns,
        strategy: ResourceStrategy(
            hasGeneration: true,
            isNewGeneration: { document, old in
                ["endpoints", "ports"].contains { document[$0] != old[$0] }
                    || document["metadata"]?["labels"] != old["metadata"]?["labels"]
            },
            // Only `v1beta1` could write it.
            defaults: { $0.updateEach("endpoints") { $0["deprecatedTopology"] = nil } },
            validate: { document, v in
                let count = document.list("endpoints").count
                if count > 1_000 { v.at("endpoints") { $0.tooMany(count, limit: 1_000) } }
                let type = document.text("addressType")
                v.each("endpoints", of: document) { validate(endpoint: $1, type, &$0) }
                validateSlicePorts(document, &v)
            },
            validateUpdate: { document, old, _, v in
                guard document["addressType"] != old["addressType"] else { return }
                v.at("addressType") { $0.invalid(document["addressType"], "field is immutable") }
            },
            warnings: { document, old in
                guard old == nil, document["addressType"] == "FQDN" else { return [] }
                return ["spec.addressType: FQDN endpoints are deprecated"]
            },
            cells: EndpointTable.sliceCells))

    private static func validate(endpoint: JSON, _ type: String, _ v: inout Validation) {
        let addresses = endpoint["addresses"].strings
        v.at("addresses") { v in
            if addresses.count > 100 { v.tooMany(addresses.count, limit: 100) }
            for (index, address) in addresses.enumerated() {
                switch type {
                case "FQDN":
                    v.at(index) { DomainRules.validate(domain: address, &$0) }
                case "IPv4", "IPv6":
                    let isAddress = StringFormat.ipAddress.faults(of: address).isEmpty
                    if isAddress, IPText.isIPv6(address) != (type == "IPv6") {
                        v.invalid(.string(address), "must be an \(type) address")
                    }
                    v.at(index) { ServiceRules.validateForeignAddress(address, &$0) }
                default:
                    break
                }
            }
        }
        v.at("hints") { v in
            for name in ["forNodes", "forZones"] {
                let hints = endpoint["hints"] ?? [:]
                let count = hints.list(name).count
                if count > 8 { v.at(name) { $0.tooMany(count, limit: 8) } }
                PodRules.validateUnique(name, by: "name", of: hints, &v)
            }
        }
    }

    private static func validateSlicePorts(_ document: JSON, _ v: inout Validation) {
        var names: Set<String> = []
        v.each("ports", of: document) { v, port in
            let name = port.text("name")
            for fault in name.isEmpty ? [] : StringFormat.dnsLabel.faults(of: name) {
                v.at("name") { $0.invalid(.string(name), fault) }
            }
            if !names.insert(name).inserted { v.at("name") { $0.duplicate(.string(name)) } }
        }
    }
}
