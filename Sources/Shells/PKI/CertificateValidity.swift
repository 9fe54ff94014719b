package import Base
import Foundation
import SwiftASN1
import X509

/// The dates of an X.509 certificate.
package struct CertificateValidity: Sendable {
    package let notBefore: WallTime
    package let notAfter: WallTime

    package init?(pem: String) {
        guard let certificate = try? Certificate(pemEncoded: pem) else { return nil }
        notBefore = WallTime(seconds: Int64(certificate.notValidBefore.timeIntervalSince1970))
        notAfter = WallTime(seconds: Int64(certificate.notValidAfter.timeIntervalSince1970))
    }

    package func includes(_ time: WallTime) -> Bool { notBefore <= time && time <= notAfter }
}
