package import JSON
package import Objects

extension CustomResourceView {
    /// What the API knows of a resource only because a user defined it: one element of
    /// `spec.versions` of a CustomResourceDefinition, as far as it says how documents look.
    package struct Version: Sendable {
        /// `openAPIV3Schema` as it was written.
        package let schema: JSON?
        /// The kind of a list of the objects.
        package let listKind: String
        /// Where the numbers of the subresource `scale` stand; nil without it.
        let scale: CustomResource.ScalePaths?

        /// - Parameter names: `spec.names` or `status.acceptedNames` of the definition.
        package init(_ version: JSON, names: JSON) {
            schema = version["schema"]?["openAPIV3Schema"]
            listKind = names["listKind"]?.string ?? (names["kind"]?.string ?? "") + "List"
            scale = CustomResource.ScalePaths(version: version)
        }
    }
}

extension ResourceDefinition {
    package var scalePaths: CustomResource.ScalePaths { custom?.scale ?? .builtIn }
}
