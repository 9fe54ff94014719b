import APISchema
import APITypes
import Base
import JSON
import Objects

extension ResourceDefinition {
    static let resourceQuotas = ResourceDefinition(
        .resourceQuotas, shortNames: ["quota"], subresources: [.status("ResourceQuota")],
        schema: CoreV1.resourceQuota,
        columns: [
            .name, TableColumn("Request", "What is used, of what may be, of all but limits."),
            TableColumn("Limit", "What is used, of what may be, of limits."), .age,
        ],
        strategy: ResourceStrategy(
            deletion: DeletionStrategy(returnsObject: true),
            prepareForCreate: { $0["status"] = [:] },
            validate: { document, v in
                v.at("spec") { QuotaRules.validate(document["spec"] ?? [:], &$0) }
            },
            validateUpdate: { document, old, subresource, v in
                let (scopes, before) = (document["spec"]?["scopes"], old["spec"]?["scopes"])
                guard subresource == nil, Set(scopes.strings) != Set(before.strings) else { return }
                v.at("spec") { v in
                    v.at("scopes") {
                        $0.invalid(scopes, "field is immutable")
                    }
                }
            },
            validateStatus: StatusRules.validateQuota, cells: { document, now in
                [document.name] + QuotaTable.usage(of: document["status"] ?? [:])
                    + [document.age(at: now)]
            }))

    static let limitRanges = ResourceDefinition(
        .limitRanges, shortNames: ["limits"], schema: CoreV1.limitRange,
        columns: [.name, .createdAt],
        strategy: ResourceStrategy(
            allowsCreateOnUpdate: true,
            defaults: { document in
                document.update("spec") { $0.updateEach("limits", LimitRangeRules.complete) }
            },
            validate: { document, v in
                v.at("spec") { LimitRangeRules.validate(document["spec"] ?? [:], &$0) }
            },
            cells: { document, _ in
                [document.name, document["metadata"]?["creationTimestamp"] ?? "<unknown>"]
            }))
}

/// The rules of amounts.
enum QuantityRules {
    /// Judges how much there may be of a resource (`ValidateResourceQuantityValue`).
    static func validate(_ value: JSON, of resource: String, _ v: inout Validation) {
        guard let amount = value.quantity else { return }
        if amount < .zero { v.invalid(value, "must be greater than or equal to 0") }
        if isWhole(resource), amount.milli % 1_000 != 0 { v.invalid(value, "must be an integer") }
    }

    /// Objects, and devices and the like with a vendor's name, come one by one.
    private static func isWhole(_ resource: String) -> Bool {
        ResourceNames.isVendors(resource) || counted.contains(resource)
    }

    private static let counted: Set<String> = [
        "configmaps", "persistentvolumeclaims", "pods", "replicationcontrollers", "resourcequotas",
        "secrets", "services", "services.loadbalancers", "services.nodeports",
    ]
}

/// What a LimitRange must look like beyond its schema, and what it leaves to be filled in.
enum LimitRangeRules {
    /// A default limit is the highest one, a default request the default limit or the lowest one,
    /// unless the user says otherwise (`SetDefaults_LimitRangeItem`).
    static func complete(_ item: inout JSON) {
        guard item.text("type") == "Container" else { return }
        fill(&item, "default", from: "max")
        fill(&item, "defaultRequest", from: "default")
        fill(&item, "defaultRequest", from: "min")
    }

    private static func fill(_ item: inout JSON, _ name: String, from source: String) {
        for (resource, amount) in (item[source] ?? [:]).members
        where item[name]?[resource] == nil {
            item[path: [name, resource]] = amount
        }
    }

    static func validate(_ spec: JSON, _ v: inout Validation) {
        var seen: Set<String> = []
        v.each("limits", of: spec) { v, item in
            let type = item.text("type")
            v.at("type") { v in
                let faults = StringFormat.qualifiedName.faults(of: type)
                for fault in faults { v.invalid(.string(type), fault) }
                if faults.isEmpty, !type.containsBytes("/"), !types.contains(type) {
                    v.invalid(.string(type), "must be a standard limit type or fully qualified")
                }
                if !seen.insert(type).inserted { v.duplicate(.string(type)) }
            }
            validateNames(of: item, &v)
            validate(item: item, &v)
        }
    }

    private static let types = ["Container", "PersistentVolumeClaim", "Pod"]

    private static func validateNames(of item: JSON, _ v: inout Validation) {
        let type = item.text("type")
        let owner: ResourceNames.Owner = ["Container", "Pod"].contains(type) ? .container : .other
        for list in ["max", "min", "default", "defaultRequest", "maxLimitRequestRatio"] {
            v.at(list) { v in
                for (name, _) in (item[list] ?? [:]).members {
                    v.at(key: name) { ResourceNames.validate(name, of: owner, &$0) }
                }
            }
        }
        if type == "PersistentVolumeClaim", item["min"]?["storage"] == nil,
            item["max"]?["storage"] == nil
        {
            v.at("limits") {
                $0.required(
                    "either minimum or maximum storage value is required, but neither was provided")
            }
        }
        v.at("maxLimitRequestRatio") { v in
            for (name, ratio) in (item["maxLimitRequestRatio"] ?? [:]).members {
                v.at(key: name) {
                    validate(
                        ratio: ratio, least: item["min"]?[name], most: item["max"]?[name], &$0)
                }
            }
        }
    }

    /// Judges how many times its request a limit may be: no more than the bounds allow anyway.
    private static func validate(
        ratio: JSON, least: JSON?, most: JSON?, _ v: inout Validation
    ) {
        guard let amount = ratio.quantity else { return }
        let text = ratio.string ?? ratio.quoted
        if amount < Quantity(milli: 1_000) { v.invalid(ratio, "ratio \(text) is less than 1") }
        guard let least = least?.quantity, let most = most?.quantity, least > .zero else { return }
        let bound = Double(most.milli) / Double(least.milli)
        guard Double(amount.milli) / 1_000 > bound else { return }
        let millionths = Int128((bound * 1_000_000).rounded())
        let decimals = String(millionths % 1_000_000 + 1_000_000).dropFirst()
        v.invalid(
            ratio,
            "ratio \(text) is greater than max/min = \(millionths / 1_000_000).\(decimals)")
    }

    private static func validate(item: JSON, _ v: inout Validation) {
        if item.text("type") == "Pod" {
            for name in ["default", "defaultRequest"] where item[name] != nil {
                v.at(name) {
                    $0.forbidden("may not be specified when `type` is 'Pod'")
                }
            }
        }
        for (resource, amount) in (item["default"] ?? [:]).members
        where !ResourceNames.isOvercommitted(resource) {
            guard let request = item["defaultRequest"]?[resource],
                request.quantity != amount.quantity
            else { continue }
            v.at("defaultRequest") { v in
                v.at(key: resource) {
                    $0.invalid(
                        request,
                        "default value \(amount.string ?? "") must equal to defaultRequest value "
                            + "\(request.string ?? "") in \(resource)")
                }
            }
        }
        for order in orders {
            for (resource, amount) in (item[order.low] ?? [:]).members {
                let bound = item[order.high]?[resource]
                guard let low = amount.quantity,
                    let high = bound?.quantity, high < low
                else { continue }
                v.at(order.field) { v in
                    v.at(key: resource) {
                        $0.invalid(
                            item[order.shown]?[resource],
                            "\(order.lowName) value \(amount.string ?? "") is greater than "
                                + "\(order.highName) value \(bound?.string ?? "")")
                    }
                }
            }
        }
    }

    /// Amounts of which one may not be above the other, and the field that is blamed.
    private struct Order {
        let low: String
        let high: String
        let field: String
        let shown: String
        let lowName: String
        let highName: String
    }

    private static let orders = [
        Order(
            low: "min", high: "max", field: "min", shown: "min", lowName: "min", highName: "max"),
        Order(
            low: "min", high: "defaultRequest", field: "defaultRequest", shown: "defaultRequest",
            lowName: "min", highName: "default request"),
        Order(
            low: "defaultRequest", high: "max", field: "defaultRequest", shown: "defaultRequest",
            lowName: "default request", highName: "max"),
        Order(
            low: "defaultRequest", high: "default", field: "defaultRequest",
            shown: "defaultRequest", lowName: "default request", highName: "default limit"),
        Order(
            low: "min", high: "default", field: "default", shown: "min", lowName: "min",
            highName: "default"),
        Order(
            low: "default", high: "max", field: "default", shown: "max", lowName: "default",
            highName: "max"),
    ]
}
