import NIOSSL

/// How a certificate names a node: by a URI among its subject alternative names.
package struct NodeName: Sendable {
    package let cluster: String
    package let id: UInt64

    package init(cluster: String, id: UInt64) {
        self.cluster = cluster
        self.id = id
    }

    package var uri: String { prefix + "\(id)" }

    /// All but the unreserved characters of RFC 3986 are percent-encoded.
    private var prefix: String {
        let encoded = cluster.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = byte < 0x80 && (character.isLetter || character.isNumber || "-._~".contains(character))
            return isPlain ? String(character) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }
        return "jobboard://cluster/\(encoded.joined())/node/"
    }

    /// The nodes of this one's cluster that the certificate names.
    func ids(in certificate: NIOSSLCertificate) -> [UInt64] {
        let prefix = Array(prefix.utf8)
        return certificate._subjectAlternativeNames().compactMap { name in
            guard name.nameType == .uri, name.contents.starts(with: prefix) else { return nil }
            return UInt64(String(decoding: name.contents.dropFirst(prefix.count), as: UTF8.self))
        }
    }
}
