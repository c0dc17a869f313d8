import NIOSSL
package import Transport

/// The text of a file with certificates or a key.
package struct PEMFile: Sendable {
    package static let maxBytes = 1 << 20

    let path: String
    private let text: [UInt8]

    package init(_ path: String, _ text: [UInt8]) {
        // BoringSSL does not take a lone CR for a line end.
        self.path = path
        self.text = text.contains(0x0a) ? text : text.map { $0 == 0x0d ? 0x0a : $0 }
    }

    /// At least one.
    func certificates() throws -> [NIOSSLCertificate] {
        guard !text.isEmpty, let found = try? NIOSSLCertificate.fromPEMBytes(text), !found.isEmpty else {
            throw TLSFailure("\(path): expected certificates in PEM format (-----BEGIN CERTIFICATE-----)")
        }
        return found
    }

    func key() throws -> NIOSSLPrivateKey {
        guard text.firstRange(of: "ENCRYPTED".utf8) == nil, !text.isEmpty,
            let key = try? NIOSSLPrivateKey(bytes: text, format: .pem)
        else { throw keyFailure }
        return key
    }

    /// Why no key could be read from the file.
    package var keyFailure: TLSFailure {
        guard text.firstRange(of: "PRIVATE KEY-----".utf8) != nil, text.firstRange(of: "ENCRYPTED".utf8) == nil else {
            return TLSFailure("\(path): expected a private key in PEM format, without a passphrase")
        }
        return TLSFailure("\(path): the key is damaged, or not of the type RSA, P-256, P-384, P-521 or Ed25519")
    }
}
