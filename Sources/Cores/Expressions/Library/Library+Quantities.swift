extension Library {
    mutating func addQuantities() {
        add("isQuantity") { (text: String) in ExactQuantity(text) != nil }
        add("quantity") { (text: String) throws(ExpressionFault) in
            guard let quantity = ExactQuantity(text) else {
                throw ExpressionFault(
                    .failed,
                    "quantities must match the regular expression "
                        + "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")
            }
            return quantity
        }
        for name in ["sign", ".sign"] {
            add(name) { (size: ExactQuantity) in Int64(size.nanos.signum()) }
        }
        add(".isInteger") { (size: ExactQuantity) in size.isInteger }
        add(".asInteger") { (size: ExactQuantity) throws(ExpressionFault) in
            guard let integer = size.integer else {
                throw ExpressionFault(.failed, "cannot convert value to integer")
            }
            return integer
        }
        add(".asApproximateFloat") { (size: ExactQuantity) in size.approximation }
        for (name, order) in [(".isGreaterThan", ValueOrder.greater), (".isLessThan", .less)] {
            add(name) { (left: ExactQuantity, right: ExactQuantity) in
                ValueOrder(left.nanos, right.nanos) == order
            }
        }
        add(".compareTo") { (left: ExactQuantity, right: ExactQuantity) in
            Int64(left.adding(right, sign: -1).nanos.signum())
        }
        for (name, sign) in [(".add", Int128(1)), (".sub", -1)] {
            add(name) { (left: ExactQuantity, right: ExactQuantity) in
                left.adding(right, sign: sign)
            }
            add(name) { (left: ExactQuantity, right: Int64) in
                left.adding(ExactQuantity(whole: right), sign: sign)
            }
        }
    }
}
