import APISchema
package import Base
package import Expressions
package import JSON
package import Objects

/// A ValidatingAdmissionPolicy, ready to judge writes, or a MutatingAdmissionPolicy, ready to
/// change them, with what binds it.
package struct AdmissionPolicy: Sendable {
    package struct Variable: Sendable {
        let name: String
        let expression: AdmissionExpression
    }

    private struct Validation: Sendable {
        let expression: AdmissionExpression
        let message: String
        let messageExpression: AdmissionExpression?
        let reason: StatusError.Reason
    }

    private struct Note: Sendable {
        let key: String
        let expression: AdmissionExpression
    }

    /// A kind of objects, by its group and version.
    package struct ParamKind: Sendable {
        package let group: String
        package let version: String
        package let kind: String

        package init(_ json: JSON) {
            let parts = json.text("apiVersion").splitBytes(separator: "/").map(String.init)
            group = parts.count > 1 ? parts[0] : ""
            version = parts.last ?? ""
            kind = json.text("kind")
        }
    }

    package let name: String
    package let writes: WriteSelector
    package let paramKind: ParamKind?
    /// Whether a write goes on when an expression has no value.
    package let mayFail: Bool
    package var bindings: [AdmissionBinding]
    package let variables: [Variable]
    package let conditions: MatchConditions
    private let validations: [Validation]
    private let notes: [Note]
    package let mutations: [AdmissionMutation]
    /// Whether its mutations are made again after others have changed the document.
    package let isReinvoked: Bool

    package init(_ json: JSON, bindings: [AdmissionBinding]) {
        let spec = json["spec"] ?? [:]
        name = json["metadata"]?.text("name") ?? ""
        self.bindings = bindings
        writes = WriteSelector(ofPolicy: spec["matchConstraints"] ?? [:])
        paramKind = spec["paramKind"].map(ParamKind.init)
        mayFail = spec.text("failurePolicy") == "Ignore"
        let names = AdmissionExpression.Names(hasParams: paramKind != nil, hasVariables: true)
        func expression(_ name: String, of owner: JSON) -> AdmissionExpression {
            AdmissionExpression(owner.text(name), naming: names)
        }
        variables = spec.list("variables").map {
            Variable(name: $0.text("name"), expression: expression("expression", of: $0))
        }
        conditions = MatchConditions(
            spec.list("matchConditions").map { expression("expression", of: $0) },
            mayFail: mayFail)
        validations = spec.list("validations").map {
            Validation(
                expression: expression("expression", of: $0), message: $0.text("message"),
                messageExpression: $0.text("messageExpression").isEmpty
                    ? nil : expression("messageExpression", of: $0),
                reason: StatusError.Reason(rawValue: $0["reason"]?.string ?? "Invalid")
                    ?? .invalid)
        }
        notes = spec.list("auditAnnotations").map {
            Note(key: $0.text("key"), expression: expression("valueExpression", of: $0))
        }
        mutations = spec.list("mutations").map { AdmissionMutation($0, naming: names) }
        isReinvoked = spec.text("reinvocationPolicy") == "IfNeeded"
    }

    /// Expressions that this server cannot evaluate, though others may.
    package var unknownParts: [(field: String, fault: ExpressionFault)] {
        func parts(_ list: String, _ faults: [ExpressionFault?], _ field: String)
            -> [(field: String, fault: ExpressionFault)]
        {
            faults.enumerated().compactMap { index, fault in
                fault.map { ("spec.\(list)[\(index)].\(field)", $0) }
            }
        }
        var found = parts("variables", variables.map(\.expression.unknownPart), "expression")
        found += parts("matchConditions", conditions.unknownParts, "expression")
        found += parts("validations", validations.map(\.expression.unknownPart), "expression")
        found += parts(
            "validations", validations.map { $0.messageExpression?.unknownPart },
            "messageExpression")
        found += parts("auditAnnotations", notes.map(\.expression.unknownPart), "valueExpression")
        return found
            + mutations.enumerated().compactMap { index, mutation in
                mutation.expression.unknownPart.map {
                    ("spec.mutations[\(index)].\(mutation.kind.field).expression", $0)
                }
            }
    }
}

// MARK: Judging

extension AdmissionPolicy {
    /// A validation that is not true of a write.
    package struct Failure: Sendable {
        package var index = 0
        package var message: String
        package var reason = StatusError.Reason.invalid
    }

    /// What a policy finds about a write, with one set of parameters.
    package struct Findings: Sendable {
        package var failures: [Failure] = []
        /// What is to be noted for the audit log.
        package var notes: [(key: String, text: String)] = []
        /// Why a note could not be made, which refuses the write whatever the binding says.
        package var faultOfNote: String?
    }

    /// One binding's evaluation with one set of parameters. It advances by one validation at a
    /// time, so that it can be paused.
    package struct Run: Sendable {
        fileprivate enum Stage: Equatable {
            case conditions
            case validation(Int)
            case notes
            case done
        }

        /// The stored one may be replaced during a pause.
        fileprivate let policy: AdmissionPolicy
        fileprivate var scope: AdmissionScope
        fileprivate var stage: Stage = .conditions
        /// What is left for the validations.
        fileprivate var budget: Int = AdmissionScope.bindingBudget
        package fileprivate(set) var findings: Findings = Findings()

        package var isDone: Bool { stage == .done }

        /// Returns the steps that it took.
        package mutating func advance() -> Int { policy.advance(&self) }
    }

    /// - Parameter values: what expressions see of the write.
    package func begin(_ values: [String: ExpressionValue], zones: TimeZones) -> Run {
        Run(policy: self, scope: AdmissionScope(values, variables: variables, zones: zones))
    }

    /// Conditions and audit annotations have budgets of their own.
    private func advance(_ run: inout Run) -> Int {
        var granted: Int = ExpressionLimits.budget
        if case .validation = run.stage { granted = min(granted, run.budget) }
        run.scope.budget = granted
        do throws(ExpressionFault) {
            switch run.stage {
            case .conditions: run.stage = try conditions.hold(in: &run.scope) ? stage(at: 0) : .done
            case .validation(let index):
                if let failure = try failure(at: index, in: &run.scope) {
                    run.findings.failures.append(failure)
                }
                run.budget -= granted - run.scope.budget
                run.stage = stage(at: index + 1)
            case .notes:
                try makeNotes(in: &run.scope, &run.findings)
                run.stage = .done
            case .done: break
            }
        } catch {
            run.findings = Findings(failures: mayFail ? [] : [Failure(message: error.message)])
            run.stage = .done
        }
        return granted - run.scope.budget
    }

    private func stage(at index: Int) -> Run.Stage {
        index < validations.count ? .validation(index) : .notes
    }

    /// Only an exhausted budget ends all.
    private func failure(
        at index: Int, in scope: inout AdmissionScope
    ) throws(ExpressionFault) -> Failure? {
        let validation: Validation = validations[index]
        do throws(ExpressionFault) {
            guard try scope.value(of: validation.expression).bool != true else { return nil }
            return Failure(
                index: index, message: message(of: validation, &scope), reason: validation.reason)
        } catch {
            guard error.kind != .exhausted else { throw error }
            return mayFail ? nil : Failure(index: index, message: error.message)
        }
    }

    private func message(of validation: Validation, _ scope: inout AdmissionScope) -> String {
        if let expression = validation.messageExpression,
            let text = (try? scope.value(of: expression))?.string?.trimmed,
            !text.isEmpty, text.utf8.count <= 5 * 1_024, !text.utf8.contains(10)
        {
            return text
        }
        let message = validation.message.trimmed
        return message.isEmpty
            ? "failed expression: \(validation.expression.source.trimmed)" : message
    }

    private func makeNotes(
        in scope: inout AdmissionScope, _ findings: inout Findings
    ) throws(ExpressionFault) {
        for note in notes {
            do throws(ExpressionFault) {
                switch try scope.value(of: note.expression) {
                case .null: break
                case .string(let text):
                    let text = text.trimmed
                    if !text.isEmpty { findings.notes.append((note.key, text)) }
                default:
                    findings.faultOfNote =
                        findings.faultOfNote
                        ?? "valueExpression '\(note.expression.source)' resulted in unsupported "
                        + "return type. Return type must be either string or null."
                }
            } catch {
                guard error.kind != .exhausted else { throw error }
                if !mayFail { findings.faultOfNote = findings.faultOfNote ?? error.message }
            }
        }
    }
}

/// What puts a policy into force: on which writes, with which parameters, to which effect.
package struct AdmissionBinding: Sendable {
    package let name: String
    package let policyName: String
    /// Nil for all that the policy judges.
    package let writes: WriteSelector?
    package let params: JSON?
    /// `Deny`, `Warn`, `Audit`.
    package let actions: [String]

    package init(_ json: JSON) {
        let spec = json["spec"] ?? [:]
        name = json["metadata"]?.text("name") ?? ""
        policyName = spec.text("policyName")
        writes = spec["matchResources"].map(WriteSelector.init(ofPolicy:))
        params = spec["paramRef"]
        actions = spec["validationActions"].strings
    }
}
