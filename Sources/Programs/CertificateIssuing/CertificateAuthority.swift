import Crypto
import FoundationEssentials
import Glibc
import SwiftASN1
import Transport
package import TransportTLS
import X509

/// Issues the P-256 certificates of a cluster.
package struct CertificateAuthority: Sendable {
    package struct Issued: Sendable {
        /// Both in PEM format.
        package let certificate: String
        package let key: String
        /// In seconds since 1970.
        package let end: Int64

        fileprivate init(_ certificate: Certificate, _ key: Certificate.PrivateKey) throws {
            self.certificate = try certificate.serializeAsPEM().pemString + "\n"
            self.key = try key.serializeAsPEM().pemString + "\n"
            end = Int64(certificate.notValidAfter.timeIntervalSince1970)
        }
    }

    private let certificate: Certificate
    private let key: Certificate.PrivateKey

    /// For machines whose clocks are behind.
    private static var start: Date { Date() - 3600 }

    /// A new authority.
    package init(lasting time: Duration) throws {
        let key = Certificate.PrivateKey(P256.Signing.PrivateKey())
        // Verifiers look an issuer up by its name, so two authorities need two names.
        let name = try DistinguishedName {
            CommonName("jobboard authority \(String(UInt32.random(in: 1 << 28 ... .max), radix: 16))")
        }
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.isCertificateAuthority(maxPathLength: 0))
            Critical(KeyUsage(keyCertSign: true, cRLSign: true))
            SubjectKeyIdentifier(hash: key.publicKey)
        }
        self.key = key
        certificate = try Certificate(
            version: .v3, serialNumber: .init(), publicKey: key.publicKey, notValidBefore: Self.start,
            notValidAfter: Date() + Double(time.components.seconds), issuer: name, subject: name, extensions: extensions,
            issuerPrivateKey: key)
    }

    /// An existing authority. `certificates` may contain others too, as during a change of authority.
    package init(certificates: (path: String, text: String), key: (path: String, text: String)) throws {
        // `openssl ecparam -genkey` writes the curve's parameters first.
        let documents = (try? PEMDocument.parseMultiple(pemString: key.text)) ?? []
        guard let parsed = documents.compactMap({ try? Certificate.PrivateKey(pemDocument: $0) }).first else {
            throw PEMFile(key.path, Array(key.text.utf8)).keyFailure
        }
        let all = ((try? PEMDocument.parseMultiple(pemString: certificates.text)) ?? []).compactMap {
            try? Certificate(pemDocument: $0)
        }
        guard let own = all.first(where: { $0.publicKey == parsed.publicKey }) else {
            throw TLSFailure("\(certificates.path): no certificate in it belongs to \(key.path)")
        }
        guard own.notValidAfter > Date() else { throw TLSFailure("\(certificates.path): the authority has expired") }
        certificate = own
        self.key = parsed
    }

    package var own: Issued { get throws { try Issued(certificate, key) } }

    /// It ends with the authority at the latest.
    /// - Parameters:
    ///   - node: nil for a gateway.
    ///   - hosts: the names and IP addresses that clients use.
    package func issue(to node: NodeName?, hosts: [String], lasting time: Duration) throws -> Issued {
        let subjectKey = Certificate.PrivateKey(P256.Signing.PrivateKey())
        let names = try hosts.map(Self.name) + (node.map { [.uniformResourceIdentifier($0.uri)] } ?? [])
        let issuerID = try certificate.extensions.subjectKeyIdentifier ?? SubjectKeyIdentifier(hash: key.publicKey)
        let extensions = try Certificate.Extensions {
            Critical(BasicConstraints.notCertificateAuthority)
            Critical(KeyUsage(digitalSignature: true))
            try ExtendedKeyUsage(node == nil ? [.serverAuth] : [.serverAuth, .clientAuth])
            SubjectAlternativeNames(names)
            SubjectKeyIdentifier(hash: subjectKey.publicKey)
            AuthorityKeyIdentifier(keyIdentifier: issuerID.keyIdentifier)
        }
        let issued = try Certificate(
            version: .v3, serialNumber: .init(), publicKey: subjectKey.publicKey, notValidBefore: Self.start,
            notValidAfter: min(certificate.notValidAfter, Date() + Double(time.components.seconds)), issuer: certificate.subject,
            subject: try DistinguishedName { CommonName(node.map { "jobboard node \($0.id)" } ?? "jobboard gateway") },
            extensions: extensions, issuerPrivateKey: key)
        return try Issued(issued, subjectKey)
    }

    private static func name(_ host: String) throws -> GeneralName {
        var address = [UInt8](repeating: 0, count: 16)
        for (family, length) in [(AF_INET, 4), (AF_INET6, 16)] where inet_pton(family, host, &address) == 1 {
            return .ipAddress(ASN1OctetString(contentBytes: address[..<length]))
        }
        let name = host.hasSuffix(".") ? host.dropLast() : host[...]
        let rest = name.trimmingPrefix("*.")
        guard !rest.isEmpty, rest.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ".-".contains($0)) }) else {
            throw TLSFailure("'\(host)' can't be in a certificate: use an IP address, or ASCII letters, digits, '.' and '-'")
        }
        return .dnsName(name.lowercased())
    }
}
