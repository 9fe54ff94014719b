package import Base
package import Gossip

/// The cluster's DNS zone: names of Services, headless endpoints and Pods, kept from the rows of
/// the assignment table ("Kubernetes DNS-Based Service Discovery", schema version 1.1.0).
///
/// A value: the responder's thread answers from a copy while the daemon's loop changes its own.
package struct DNSZone: Sendable {
    package let domain: String
    private let domainLabels: [String]
    /// The addresses of all Pods.
    let podNetwork: IPv4Network?
    private(set) var services = HashTrie<Name, ServiceAssignment>()
    /// What the assignment table says of Pods.
    private var pods = HashTrie<Name, AssignmentValue>()
    /// Pods that a Service selects, in order of their names.
    private var members = HashTrie<Name, [String]>()
    private var serviceByAddress = HashTrie<String, Name>()
    private var podByAddress = HashTrie<String, Name>()
    private(set) var namespaces = HashTrie<String, Int>()
    /// Counts the updates, each of which may have changed any response.
    package private(set) var version: UInt64 = 0
    /// Whether a Service that is not here does not exist, even if there is none at all.
    package var isComplete = false
    package var fixedNames: FixedNames = FixedNames("") {
        didSet { version += 1 }
    }

    /// How long resolvers keep an answer; short, because Pods move within seconds.
    package static let timeToLive: UInt32 = 5
    private static let schemaVersion = "1.1.0"
    /// Aliases of aliases that are followed; a longer chain, or a circle, is SERVFAIL.
    private static let aliasesMax = FixedNames.aliasesMax

    struct Name: Hashable, Sendable {
        var namespace: String
        var name: String
    }

    package init(domain: String, podNetwork: IPv4Network? = nil) {
        self.podNetwork = podNetwork
        self.domain = domain
        domainLabels = domain.lowercased().splitBytes(separator: ".").map(String.init)
    }

    package var hasServices: Bool { !services.isEmpty }

    /// What to do about a question.
    package enum Resolution: Sendable, Equatable {
        case answer(DNSAnswer)
        /// The name is outside the zone: ask an upstream server.
        case forward
        /// The name is an alias for one outside the zone; an upstream server's answer to this
        /// question completes it.
        case follow([DNSRecord], DNSQuestion)
    }

    /// Whether rows that a restarted node has yet to hear could turn this into a success.
    package func isPremature(_ resolution: Resolution) -> Bool {
        guard !isComplete else { return false }
        guard case .answer(let answer) = resolution else { return true }
        return answer.code != .noError
    }

    /// Takes a row of the assignment table.
    package mutating func update(_ entry: AssignmentEntry) {
        let name = Name(namespace: entry.key.namespace, name: entry.key.name)
        version += 1
        switch entry.key.kind {
        case .pod:
            removePod(name)
            addPod(entry.value, name)
        case .service:
            removeService(name)
            if let service = entry.service { add(service, name) }
        }
    }

    /// The namespace of the Pod that has this address.
    func namespace(ofClient address: String) -> String? { podByAddress[address]?.namespace }

    func hasService(_ name: String, in namespace: String) -> Bool {
        services[Name(namespace: namespace, name: name)] != nil
    }

    /// `hops` counts the aliases that led here.
    func resolveAbsolute(_ question: DNSQuestion, hops: Int = 0) -> Resolution {
        guard question.class == 1 else {
            return .answer(DNSAnswer(code: .refused, isAuthoritative: false))
        }
        let labels = question.name.lowercased().labels.map(String.init)
        if labels.count >= 2, labels.suffix(2) == ["in-addr", "arpa"] {
            return reverse(labels, question)
        }
        guard labels.count >= domainLabels.count,
            labels.suffix(domainLabels.count) == domainLabels[...]
        else { return resolveFixed(question, hops) }
        return resolve(Array(labels.dropLast(domainLabels.count)), question, hops)
    }

    /// Only the types that carry addresses are replaced. Mail and ACME challenges need the public
    /// MX, SOA and TXT records of the same names.
    private func resolveFixed(_ question: DNSQuestion, _ hops: Int) -> Resolution {
        guard let target = fixedNames[question.name],
            [.a, .aaaa, .https, .any].contains(question.type)
        else { return .forward }
        switch target {
        case .alias(let name):
            return follow(record(question.name, .cname(name)), to: name, question, hops)
        case .addresses(let addresses):
            let records: [DNSRecord] = addresses.map { record(question.name, .a($0.octets)) }
            return .answer(DNSAnswer(answers: question.asks(for: .a) ? records : []))
        }
    }

    private func resolve(
        _ labels: [String], _ question: DNSQuestion, _ hops: Int
    ) -> Resolution {
        switch labels.last {
        case nil:
            if question.type == .soa { return .answer(DNSAnswer(answers: [startOfAuthority])) }
            if question.type == .ns {
                let server = DNSRecord.Data.ns("ns.dns.\(domain)")
                return found([record(question.name, server)])
            }
            return found([])
        case "dns-version" where labels.count == 1:
            guard question.type == .txt || question.type == .any else { return found([]) }
            return found([record(question.name, .txt(Self.schemaVersion))])
        case "svc":
            return resolveService(Array(labels.dropLast()), question, hops)
        case "pod":
            return resolvePod(Array(labels.dropLast()), question)
        default:
            return missing
        }
    }

    // MARK: Services

    private func resolveService(
        _ labels: [String], _ question: DNSQuestion, _ hops: Int
    ) -> Resolution {
        // Every cluster has Services: who knows of none has not heard of them yet.
        guard hasServices || isComplete else {
            return .answer(DNSAnswer(code: .serverFailure, isAuthoritative: false))
        }
        guard let namespace = labels.last else { return found([]) }
        guard labels.count > 1 else {
            return namespaces[namespace] != nil ? found([]) : missing
        }
        let name = Name(namespace: namespace, name: labels[labels.count - 2])
        guard let service = services[name] else { return missing }
        let rest = Array(labels.dropLast(2))
        if let external = service.externalName, rest.isEmpty {
            return follow(record(question.name, .cname(external)), to: external, question, hops)
        }
        switch rest.count {
        case 0:
            // Clients go on along their search path where no endpoint is ready.
            let addresses = addresses(of: name, service)
            guard !addresses.isEmpty else { return missing }
            if question.type == .srv {
                return found(places(of: service.ports, name, service), question)
            }
            return found(
                question.asks(for: .a) ? addresses.map { record(question.name, $0) } : [])
        case 1:
            let matching = endpoints(of: name, service).filter { $0.label == rest[0] }
            guard !matching.isEmpty else { return missing }
            return found(
                question.asks(for: .a)
                    ? matching.compactMap { $0.addressData.map { record(question.name, $0) } }
                    : [])
        case 2:
            let wanted = service.ports.filter {
                rest[0] == "_\($0.name)" && rest[1] == "_\($0.protocol.text.lowercased())"
            }
            let places = places(of: wanted, name, service)
            guard !places.isEmpty else { return missing }
            return found(question.asks(for: .srv) ? places : [], question)
        default:
            return missing
        }
    }

    /// Goes on at the target of an alias, which may be a name of this zone.
    private func follow(
        _ alias: DNSRecord, to target: String, _ question: DNSQuestion, _ hops: Int
    ) -> Resolution {
        if question.type == .cname || question.type == .any { return found([alias]) }
        guard hops < Self.aliasesMax else {
            return .answer(DNSAnswer(code: .serverFailure, answers: [alias]))
        }
        let next = DNSQuestion(name: target, type: question.type)
        switch resolveAbsolute(next, hops: hops + 1) {
        case .forward: return .follow([alias], next)
        case .follow(let aliases, let last): return .follow([alias] + aliases, last)
        case .answer(var answer):
            answer.answers.insert(alias, at: 0)
            return .answer(answer)
        }
    }

    /// A name of the zone, with the numbers that ports of a Service have there.
    private struct Place {
        var name: String
        var address: DNSRecord.Data?
        var numbers: [UInt16]
    }

    /// Where ports of a Service are reached.
    private func places(
        of ports: [ServiceAssignment.Port], _ name: Name, _ service: ServiceAssignment
    ) -> [Place] {
        let base = "\(name.name).\(name.namespace).svc.\(domain)"
        var places: [Place] = []
        func add(_ name: String, _ address: DNSRecord.Data?, _ numbers: [UInt16]) {
            guard !numbers.isEmpty else { return }
            // A number may serve several protocols.
            places.append(
                Place(name: name, address: address, numbers: Set(numbers).sorted()))
        }
        if let address = service.clusterIP {
            add(base, IPv4Address(address).map { .a($0.octets) }, ports.map(\.port))
        } else {
            for endpoint in endpoints(of: name, service) {
                add(
                    "\(endpoint.label).\(base)", endpoint.addressData,
                    ports.compactMap { endpoint.number(of: $0) })
            }
        }
        return places
    }

    /// SRV records for places, all with the same weight.
    private func found(_ places: [Place], _ question: DNSQuestion) -> Resolution {
        let count = places.reduce(0) { $0 + $1.numbers.count }
        let weight = UInt16(100 / min(100, max(1, count)))
        let answers = places.flatMap { place in
            place.numbers.map { number in
                record(
                    question.name,
                    .srv(priority: 0, weight: weight, port: number, target: place.name))
            }
        }
        return found(
            answers,
            additional: places.compactMap { place in
                place.address.map { record(place.name, $0) }
            })
    }

    private func addresses(of name: Name, _ service: ServiceAssignment) -> [DNSRecord.Data] {
        if let address = service.clusterIP {
            return IPv4Address(address).map { [.a($0.octets)] } ?? []
        }
        return endpoints(of: name, service).compactMap(\.addressData)
    }

    private func endpoints(of name: Name, _ service: ServiceAssignment) -> [ServiceEndpoint] {
        let selected = (members[name] ?? []).compactMap { pod in
            pods[Name(namespace: name.namespace, name: pod)]?.pod
        }
        return ServiceEndpoint.endpoints(of: service, named: name.name, pods: selected)
            .filter(\.isReady)
    }

    // MARK: Pods

    /// `1-2-3-4.namespace.pod`: the address is in the name, so the answer needs no lookup.
    private func resolvePod(_ labels: [String], _ question: DNSQuestion) -> Resolution {
        guard labels.count == 2 else { return labels.count < 2 ? found([]) : missing }
        guard let address = IPv4Address(labels[0].replacingDashes) else { return missing }
        return found(
            question.asks(for: .a) ? [record(question.name, .a(address.octets))] : [])
    }

    // MARK: Reverse

    private func reverse(_ labels: [String], _ question: DNSQuestion) -> Resolution {
        let address = labels.dropLast(2).reversed().joined(separator: ".")
        if let name = serviceByAddress[address] {
            guard question.asks(for: .ptr) else { return found([]) }
            let target = "\(name.name).\(name.namespace).svc.\(domain)"
            return found([record(question.name, .ptr(target))])
        }
        guard let name = podByAddress[address], let pod = pods[name]?.pod else { return .forward }
        guard question.asks(for: .ptr) else { return found([]) }
        let targets = names(of: address, pod, inNamespace: name.namespace)
        return found(targets.map { record(question.name, .ptr($0)) })
    }

    /// What a Pod is called. One with a hostname has no other name: clients take any of several.
    private func names(
        of address: String, _ pod: PodAssignment, inNamespace namespace: String
    ) -> [String] {
        let unnamed = address.replacingDots
        var (hostnames, others): ([String], [String]) = ([], [])
        for service in pod.services.sorted() {
            let key = Name(namespace: namespace, name: service)
            guard let assignment = services[key],
                let endpoint = endpoints(of: key, assignment).first(where: {
                    $0.address == address
                })
            else { continue }
            let name = "\(endpoint.label).\(service).\(namespace).svc.\(domain)"
            if endpoint.label != unnamed {
                hostnames.append(name)
            } else if assignment.clusterIP == nil {
                others.append(name)
            }
        }
        guard hostnames.isEmpty else { return hostnames }
        return others.isEmpty ? ["\(unnamed).\(namespace).pod.\(domain)"] : others
    }

    // MARK: Answers

    private func record(_ name: String, _ data: DNSRecord.Data) -> DNSRecord {
        DNSRecord(name: name, timeToLive: Self.timeToLive, data: data)
    }

    /// The name exists; an answer without records says that it has none of the asked type. No
    /// record comes twice (RFC 2181 §5.2), though endpoints may share an address or a hostname.
    private func found(_ records: [DNSRecord], additional: [DNSRecord] = []) -> Resolution {
        if records.count == 1, additional.isEmpty { return .answer(DNSAnswer(answers: records)) }
        var seen: Set<DNSRecord> = []
        return .answer(
            DNSAnswer(
                answers: records.filter { seen.insert($0).inserted },
                authority: records.isEmpty ? [startOfAuthority] : [],
                additional: additional.filter { seen.insert($0).inserted }))
    }

    private var missing: Resolution {
        .answer(DNSAnswer(code: .nameError, authority: [startOfAuthority]))
    }

    var startOfAuthority: DNSRecord {
        record(
            domain,
            .soa(
                primary: "ns.dns.\(domain)", mailbox: "hostmaster.\(domain)", serial: 1,
                minimum: Self.timeToLive))
    }

    // MARK: Index

    private mutating func addPod(_ value: AssignmentValue, _ name: Name) {
        guard let pod = value.pod, !pod.addresses.isEmpty else { return }
        pods[name] = value
        for address in pod.addresses { podByAddress[address] = name }
        for service in pod.services {
            let key = Name(namespace: name.namespace, name: service)
            members.set(name.name, isListed: true, under: key)
        }
    }

    private mutating func removePod(_ name: Name) {
        guard let old = pods[name]?.pod else { return }
        pods[name] = nil
        for address in old.addresses where podByAddress[address] == name {
            podByAddress[address] = nil
        }
        for service in old.services {
            let key = Name(namespace: name.namespace, name: service)
            members.set(name.name, isListed: false, under: key)
        }
    }

    private mutating func add(_ service: ServiceAssignment, _ name: Name) {
        services[name] = service
        namespaces[name.namespace] = (namespaces[name.namespace] ?? 0) + 1
        if let address = service.clusterIP { serviceByAddress[address] = name }
    }

    private mutating func removeService(_ name: Name) {
        guard let old = services[name] else { return }
        services[name] = nil
        if let address = old.clusterIP, serviceByAddress[address] == name {
            serviceByAddress[address] = nil
        }
        let count = (namespaces[name.namespace] ?? 1) - 1
        namespaces[name.namespace] = count > 0 ? count : nil
    }
}

extension DNSQuestion {
    fileprivate func asks(for wanted: DNSType) -> Bool { type == wanted || type == .any }
}

extension String {
    fileprivate var replacingDashes: String { String(map { $0 == "-" ? "." : $0 }) }
    var replacingDots: String { String(decoding: utf8.map { $0 == 46 ? 45 : $0 }, as: UTF8.self) }

    /// The parts between dots. Splitting bytes is many times quicker than splitting characters.
    var labels: [Substring] { utf8.split(separator: UInt8(ascii: ".")).map(Substring.init) }
}
