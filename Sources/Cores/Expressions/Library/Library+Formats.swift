extension Library {
    mutating func addFormats() {
        for format in NamedFormat.allCases {
            add("format.\(format.rawValue)") { () in ExpressionValue.format(format) }
        }
        add("format.named") { (name: String) in
            ExpressionValue.optional(NamedFormat(rawValue: name).map { .format($0) })
        }
        add(".validate", arguments: 2) { (arguments, _) in
            guard case .format(let format) = arguments[0], case .string(let text) = arguments[1]
            else { return nil }
            let faults = format.faults(in: text).map { ExpressionValue.string($0) }
            return .optional(faults.isEmpty ? nil : .list(ExpressionList(faults)))
        }
    }
}
