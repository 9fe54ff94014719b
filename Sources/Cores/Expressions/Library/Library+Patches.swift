import JSON

extension Library {
    mutating func addPatches() {
        // What a JSON pointer may not hold as it is.
        add("jsonpatch.escapeKey") { (key: String) in
            String(JSONPatch.Pointer(names: [key]).description.dropFirst())
        }
    }
}
