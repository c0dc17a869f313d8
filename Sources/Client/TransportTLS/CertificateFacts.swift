import NIOSSL

/// The fields of a certificate (RFC 5280, section 4.1) that NIOSSL does not show. They only explain verdicts, and never reach
/// one. swift-certificates would become a dependency of every client with TLS.
struct CertificateFacts {
    /// By the last number of their identifiers, 2.5.29.x.
    enum Extension: UInt8 {
        case subjectKeyIdentifier = 14
        case keyUsage = 15
        case basicConstraints = 19
        case authorityKeyIdentifier = 35
        case extendedKeyUsage = 37
    }

    private typealias Element = (tag: UInt8, content: ArraySlice<UInt8>)

    let certificate: NIOSSLCertificate
    let issuer: ArraySlice<UInt8>
    let subject: ArraySlice<UInt8>
    private let keyAlgorithm: [ArraySlice<UInt8>]
    private var extensions: [Extension: (isCritical: Bool, content: ArraySlice<UInt8>)] = [:]

    init?(_ certificate: NIOSSLCertificate) {
        guard let bytes = try? certificate.toDERBytes(), let whole = Self.elements(bytes[...]).first,
            let signed = Self.elements(whole.content).first
        else { return nil }
        // After the optional version: serial number, algorithm, issuer, validity, subject, key.
        let fields = Array(Self.elements(signed.content).drop { $0.tag == 0xa0 })
        guard fields.count >= 6, let algorithm = Self.elements(fields[5].content).first else { return nil }
        self.certificate = certificate
        issuer = fields[2].content
        subject = fields[4].content
        keyAlgorithm = Self.elements(algorithm.content).map(\.content)
        let list = fields.first { $0.tag == 0xa3 }.flatMap { Self.elements($0.content).first }
        for item in Self.elements(list?.content ?? []) {
            let parts = Self.elements(item.content)
            guard parts.count >= 2, parts[0].content.dropLast() == [0x55, 0x1d],
                let kind = parts[0].content.last.flatMap(Extension.init),
                let value = Self.elements(parts[parts.count - 1].content).first
            else { continue }
            extensions[kind] = (parts.count == 3 && parts[1].content != [0], value.content)
        }
    }

    var isRoot: Bool { issuer == subject }

    var isAuthority: Bool {
        Self.elements(extensions[.basicConstraints]?.content ?? []).contains { $0.tag == 1 && $0.content != [0] }
    }

    func has(_ kind: Extension) -> Bool { extensions[kind] != nil }

    func isCritical(_ kind: Extension) -> Bool { extensions[kind]?.isCritical ?? false }

    /// Whether it may be used by both servers and clients: 1.3.6.1.5.5.7.3.1 and 2.
    var allowsBothSides: Bool {
        guard let usage = extensions[.extendedKeyUsage] else { return true }
        let purposes = Self.elements(usage.content).map(\.content)
        return [1, 2].allSatisfy { (side: UInt8) in purposes.contains([0x2b, 6, 1, 5, 5, 7, 3, side]) }
    }

    /// The name of the key's type, if BoringSSL accepts it in a handshake only on request: 1.3.101.112 or 1.3.132.0.35.
    var rareKeyType: String? {
        keyAlgorithm.contains([0x2b, 0x65, 0x70]) ? "Ed25519" : keyAlgorithm.contains([0x2b, 0x81, 4, 0, 0x23]) ? "P-521" : nil
    }

    /// The DER elements that follow each other in these bytes, up to the first malformed one.
    private static func elements(_ bytes: ArraySlice<UInt8>) -> [Element] {
        var rest = bytes
        var found = [Element]()
        while let tag = rest.popFirst(), let first = rest.popFirst() {
            let digits = first < 0x80 ? 0 : Int(first & 0x7f)
            guard digits <= 3 else { break }
            let length = digits == 0 ? Int(first) : rest.prefix(digits).reduce(0) { $0 << 8 | Int($1) }
            guard digits + length <= rest.count else { break }
            found.append((tag, rest.dropFirst(digits).prefix(length)))
            rest = rest.dropFirst(digits + length)
        }
        return found
    }
}
