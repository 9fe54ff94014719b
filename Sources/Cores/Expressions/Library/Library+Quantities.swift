import APISchema
import Objects

extension Library {
    mutating func addQuantities() {
        add("isQuantity") { (text: String) in Quantity(text) != nil }
        add("quantity") { (text: String) throws(ExpressionFault) in
            guard let quantity = Quantity(text) else {
                throw ExpressionFault(
                    .failed,
                    "quantities must match the regular expression "
                        + "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")
            }
            return quantity
        }
        for name in ["sign", ".sign"] { add(name) { (size: Quantity) in size.milli.signum() } }
        add(".isInteger") { (size: Quantity) in size.milli % 1_000 == 0 }
        add(".asInteger") { (size: Quantity) throws(ExpressionFault) in
            guard size.milli % 1_000 == 0 else {
                throw ExpressionFault(.failed, "cannot convert value to integer")
            }
            return size.milli / 1_000
        }
        add(".asApproximateFloat") { (size: Quantity) in Double(size.milli) / 1_000 }
        add(".isGreaterThan") { (left: Quantity, right: Quantity) in left > right }
        add(".isLessThan") { (left: Quantity, right: Quantity) in left < right }
        add(".compareTo") { (left: Quantity, right: Quantity) in
            Int64(left < right ? -1 : left > right ? 1 : 0)
        }
        add(".add") { (left: Quantity, right: Quantity) in left.adding(right.milli) }
        add(".add") { (left: Quantity, right: Int64) in left.adding(Quantity.milli(of: right)) }
        add(".sub") { (left: Quantity, right: Quantity) in left.subtracting(right.milli) }
        add(".sub") { (left: Quantity, right: Int64) in
            left.subtracting(Quantity.milli(of: right))
        }
    }
}

/// Sums that do not fit stay at the largest size.
extension Quantity {
    fileprivate static func milli(of whole: Int64) -> Int64 {
        let (milli, overflow) = whole.multipliedReportingOverflow(by: 1_000)
        return overflow ? (whole < 0 ? -.max : .max) : milli
    }

    fileprivate func adding(_ other: Int64) -> Quantity {
        let (sum, overflow) = milli.addingReportingOverflow(other)
        return Quantity(milli: overflow ? (milli < 0 ? -.max : .max) : sum)
    }

    fileprivate func subtracting(_ other: Int64) -> Quantity {
        let (rest, overflow) = milli.subtractingReportingOverflow(other)
        return Quantity(milli: overflow ? (milli < 0 ? -.max : .max) : rest)
    }
}
