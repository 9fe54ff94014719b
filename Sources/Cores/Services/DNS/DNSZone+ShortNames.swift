import Base

/// Names without the cluster's domain, such as `busybox-2.default-subdomain`.
///
/// A Pod that asks for one without walking its search path, as some resolvers do with names that
/// hold a dot, gets the response that it would have got (compare CoreDNS' `autopath`). Other
/// clients get that of a Pod in `default`, unless the name may be public: whoever can create a
/// Service there must not be able to respond for such a name to other namespaces, or during an
/// outage of the upstream servers.
extension DNSZone {
    /// Resolves a question. `client` is the asker's address. After ``Resolution/forward``, ask
    /// ``resolve(_:client:after:)``.
    package func resolve(_ question: DNSQuestion, client: String? = nil) -> Resolution {
        let resolution: Resolution = resolveAbsolute(question)
        guard case .forward = resolution, !question.name.isEmpty else { return resolution }
        if let namespace = client.flatMap(namespace(ofClient:)),
            let found = search(question, from: namespace)
        {
            return found
        }
        guard !Self.mayBePublic(question.name) else { return .forward }
        return searchFromDefault(question, client: client) ?? .forward
    }

    /// What replaces an upstream server's response, or the lack of one; nil if that stands.
    package func resolve(
        _ question: DNSQuestion, client: String?, after response: [UInt8]?
    ) -> Resolution? {
        let code: UInt8? = response?.dropFirst(3).first.map { $0 & 0xF }
        guard code != DNSResponseCode.noError.rawValue, !isPod(client),
            question.name.labels.count > 1
        else { return nil }
        return search(question, from: code == DNSResponseCode.nameError.rawValue ? "default" : nil)
    }

    private func isPod(_ client: String?) -> Bool {
        guard let client else { return false }
        return namespace(ofClient: client) != nil
            || IPv4Address(client).map { podNetwork?.contains($0) == true } == true
    }

    /// No top-level domain has a hyphen, apart from internationalized ones (RFC 3696 §2).
    private static func mayBePublic(_ name: String) -> Bool {
        let top: Substring = name.lowercased().labels.last ?? ""
        return top.hasBytePrefix("xn--")
            || !(top.containsBytes("-") || top == "default" || top == "svc")
    }

    /// A Pod that means a Service of its own namespace must not get its namesake in `default`. So
    /// this skips single labels, and Pods that are too new to be known.
    private func searchFromDefault(_ question: DNSQuestion, client: String?) -> Resolution? {
        let labels: [Substring] = question.name.lowercased().labels
        guard labels.count > 1, let last = labels.last else { return nil }
        if let namespace = client.flatMap(namespace(ofClient:)) {
            guard !hasService(String(last), in: namespace) else { return nil }
        } else if isPod(client) {
            return nil
        }
        return search(question, from: "default")
    }

    /// Without a namespace, it finds only the names that include theirs.
    private func search(_ question: DNSQuestion, from namespace: String?) -> Resolution? {
        for suffix in (namespace.map { ["\($0).svc."] } ?? []) + ["svc.", ""] {
            var longer: DNSQuestion = question
            longer.name = "\(question.name).\(suffix)\(domain)"
            switch resolveAbsolute(longer) {
            case .answer(var answer) where answer.code == .noError:
                answer.answers = answer.answers.map { $0.renamed(from: longer, to: question) }
                return .answer(answer)
            case .follow(let aliases, let target):
                return .follow(aliases.map { $0.renamed(from: longer, to: question) }, target)
            default: continue
            }
        }
        return nil
    }
}

extension DNSRecord {
    fileprivate func renamed(from long: DNSQuestion, to short: DNSQuestion) -> DNSRecord {
        guard name == long.name else { return self }
        return DNSRecord(name: short.name, timeToLive: timeToLive, data: data)
    }
}
