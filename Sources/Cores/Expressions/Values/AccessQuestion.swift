/// What an expression asks about rights, as far as it has said it:
/// `authorizer.group('apps').resource('deployments').check('create')`.
package struct AccessQuestion: Sendable {
    /// What somebody may do or not.
    package struct Action: Sendable, Equatable {
        package var verb = ""
        package var group = ""
        package var resource = ""
        package var subresource = ""
        package var namespace = ""
        package var name = ""
        /// Set for what is no resource, such as `/healthz`.
        package var path: String?

        package init(
            group: String = "", resource: String = "", subresource: String = "",
            namespace: String = "", name: String = ""
        ) {
            self.group = group
            self.resource = resource
            self.subresource = subresource
            self.namespace = namespace
            self.name = name
        }
    }

    package typealias Answer = @Sendable (AccessQuestion) -> AccessDecision

    package var action = Action()
    /// Whose rights count; nil for who makes the request.
    package private(set) var serviceAccount: (namespace: String, name: String)?
    private let request: Action
    private let answer: Answer

    /// - Parameter request: what `authorizer.requestResource` is about.
    package init(of request: Action, answer: @escaping Answer) {
        self.request = request
        self.answer = answer
    }

    /// The question about the request itself.
    var ofRequest: AccessQuestion {
        var question = self
        question.action = request
        return question
    }

    func with(_ value: String, at field: WritableKeyPath<Action, String>) -> AccessQuestion {
        var question = self
        question.action[keyPath: field] = value
        return question
    }

    func with(path: String) -> AccessQuestion {
        var question = self
        question.action.path = path
        return question
    }

    func with(serviceAccount name: String, in namespace: String) -> AccessQuestion {
        var question = self
        question.serviceAccount = (namespace, name)
        return question
    }

    func check(_ verb: String) -> AccessDecision { answer(with(verb, at: \.verb)) }
}

/// The answer to an ``AccessQuestion``.
package struct AccessDecision: Sendable, Equatable {
    var isAllowed: Bool
    var reason: String

    package init(isAllowed: Bool, reason: String) {
        self.isAllowed = isAllowed
        self.reason = reason
    }
}
