/// The versions that podmesh tells of itself.
package enum Version {
    package static let text = "0.18.0"
    package static let kubernetes = "v1.36.0+podmesh"
}
