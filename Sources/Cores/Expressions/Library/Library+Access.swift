extension Library {
    /// For a question about rights. Kubernetes, which may ask another server, charges much more.
    private static let stepsOfCheck = 20_000

    mutating func addAccess() {
        add(".path") { (question: AccessQuestion, path: String) throws(ExpressionFault) in
            question.with(path: try path.filled("path"))
        }
        add(".serviceAccount") {
            (question: AccessQuestion, namespace: String, name: String) throws(ExpressionFault) in
            guard NamedFormat.dns1123Subdomain.faults(in: name).isEmpty else {
                throw ExpressionFault(.failed, "Invalid service account name")
            }
            guard NamedFormat.dns1123Label.faults(in: namespace).isEmpty else {
                throw ExpressionFault(.failed, "Invalid service account namespace")
            }
            return question.with(serviceAccount: name, in: namespace)
        }
        add(".resource") { (question: AccessQuestion, name: String) throws(ExpressionFault) in
            question.with(try name.filled("resource"), at: \.resource)
        }
        // No right here depends on what is selected.
        for name in [".fieldSelector", ".labelSelector"] {
            add(name) { (question: AccessQuestion, _: String) in question }
        }
        addAccess(".group", \.group)
        addAccess(".subresource", \.subresource)
        addAccess(".namespace", \.namespace)
        addAccess(".name", \.name)
        add(".check", arguments: 2) { (arguments, meter) throws(ExpressionFault) in
            guard let question = AccessQuestion(arguments[0]), let verb = String(arguments[1])
            else { return nil }
            try meter.charge(Self.stepsOfCheck)
            return .decision(question.check(verb))
        }
        add(".allowed") { (decision: AccessDecision) in decision.isAllowed }
        add(".reason") { (decision: AccessDecision) in decision.reason }
        add(".errored") { (_: AccessDecision) in false }
        add(".error") { (_: AccessDecision) in "" }
    }

    private mutating func addAccess(
        _ name: String, _ field: any WritableKeyPath<AccessQuestion.Action, String> & Sendable
    ) {
        add(name) { (question: AccessQuestion, value: String) in question.with(value, at: field) }
    }
}

extension String {
    fileprivate func filled(_ name: String) throws(ExpressionFault) -> String {
        guard !unicodeScalars.allSatisfy(\.properties.isWhitespace) else {
            throw ExpressionFault(.failed, "\(name) must not be empty")
        }
        return self
    }
}

extension AccessQuestion: Operand {
    init?(_ value: ExpressionValue) {
        guard case .access(let question) = value else { return nil }
        self = question
    }

    var value: ExpressionValue { .access(self) }
}

extension AccessDecision: Operand {
    init?(_ value: ExpressionValue) {
        guard case .decision(let decision) = value else { return nil }
        self = decision
    }

    var value: ExpressionValue { .decision(self) }
}
