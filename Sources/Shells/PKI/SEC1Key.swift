import Crypto
import Foundation
import SwiftASN1

extension P256.Signing.PrivateKey {
    /// As `EC PRIVATE KEY` (RFC 5915). The Java client fabric8 takes any PKCS #8 key for RSA.
    func sec1PEM() throws -> String {
        var der: DER.Serializer = DER.Serializer()
        try der.appendConstructedNode(identifier: .sequence) { fields in
            try fields.serialize(1)
            try fields.serialize(ASN1OctetString(contentBytes: ArraySlice(rawRepresentation)))
            try fields.serialize(
                ASN1ObjectIdentifier.NamedCurves.secp256r1,
                explicitlyTaggedWithTagNumber: 0, tagClass: .contextSpecific)
            try fields.serialize(
                ASN1BitString(bytes: ArraySlice(publicKey.x963Representation)),
                explicitlyTaggedWithTagNumber: 1, tagClass: .contextSpecific)
        }
        return PEMDocument(type: "EC PRIVATE KEY", derBytes: der.serializedBytes).pemString + "\n"
    }
}
