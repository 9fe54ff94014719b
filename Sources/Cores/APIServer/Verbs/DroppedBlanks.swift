import APIResources
import APISchema
import JSON
import Objects

/// The blanks of an applied manifest that an object lacks although they have an owner. Before 0.17,
/// a second apply removed them. Adding them now would roll out Pods, with a limit of 0.
struct DroppedBlanks {
    private let fields: FieldSet
    private let others: FieldSet
    private let schema: any MergeSchema

    init?(_ applied: JSON, to live: JSON, _ target: ResourceTarget) {
        // Pods wait for the missing key of a Secret, so it returns if it may.
        let isData: Bool = target.resource == .secrets || target.resource == .configMaps
        guard target.definition.custom == nil, !isData || live.flag("immutable") else { return nil }
        var completed: JSON = applied
        target.definition.schema.completeValues(&completed, replacing: nil)
        guard completed != applied else { return nil }

        schema = target.definition.documentSchema.merge
        let owned: FieldSet = ManagedFields(json: live["metadata"]?["managedFields"]).entries
            .reduce(FieldSet()) { $0.union($1.fields) }
        let empty: JSON = [:]
        let present: FieldSet = empty.compared(to: live, schema: schema).added
        fields = applied.compared(to: completed, schema: schema).modified
            .intersection(owned).subtracting(present)
        others = empty.compared(to: applied, schema: schema).added.subtracting(fields)
    }

    func remove(from document: inout JSON) {
        document = document.pruned(fields, keeping: others, schema: schema)
    }
}
