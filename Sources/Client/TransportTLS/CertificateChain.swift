import NIOSSL

/// The way from a certificate towards its root, by the names of issuers, to explain what verifiers think of it.
struct CertificateChain {
    typealias File = (path: String, certificates: [NIOSSLCertificate])

    /// The certificate itself first.
    private var links: [(facts: CertificateFacts, path: String)] = []
    private let ownPath: String
    private let authorityPath: String
    private var isTrusted = false

    /// `now`: in seconds since 1970. Of several authorities with one name, a valid one is preferred.
    init(_ own: File, authorities: File?, now: Int) {
        ownPath = own.path
        authorityPath = authorities?.path ?? ""
        func read(_ file: File?) -> [(facts: CertificateFacts, path: String)] {
            (file?.certificates ?? []).compactMap(CertificateFacts.init).map { ($0, file?.path ?? "") }
        }
        let presented = read(own)
        let trusted = read(authorities)
        var next = presented.first
        while let link = next, links.count < 16 {
            links.append(link)
            isTrusted = isTrusted || trusted.contains { $0.facts.certificate == link.facts.certificate }
            let issuers = link.facts.isRoot ? [] : (trusted + presented).filter { $0.facts.subject == link.facts.issuer }
            next = issuers.first { $0.facts.certificate.isValid(at: now) } ?? issuers.first
        }
    }

    static func lacksRoot(_ path: String) -> String {
        "\(path) has an intermediate authority but not its root; add the root certificate to it"
    }

    /// Whether the certificate and the authorities above it are within their dates. Without a file of authorities only the
    /// nearest one counts, since clients may know another way to a root than the one that is presented.
    func isValid(at now: Int) -> Bool {
        links.prefix(authorityPath.isEmpty ? 2 : links.count).allSatisfy { $0.facts.certificate.isValid(at: now) }
    }

    /// Why nodes refuse the certificate.
    func causeOfRefusal(now: Int) -> String {
        if isTrusted, links.last?.facts.isRoot == false { return Self.lacksRoot(authorityPath) }
        if let link = links.first(where: { !$0.facts.certificate.isValid(at: now) }) {
            return "\(link.path): the authority that signed \(ownPath) has expired or is not valid yet"
        }
        if let link = links.first(where: { !$0.facts.allowsBothSides }) {
            return "\(link.path): extendedKeyUsage must allow both serverAuth and clientAuth"
        }
        guard isTrusted else {
            return "\(ownPath): must be signed by an authority in \(authorityPath), and be followed by any intermediate ones"
        }
        if let link = links.dropFirst().first(where: { !$0.facts.isAuthority && $0.facts.has(.basicConstraints) }) {
            return "\(link.path): the certificate that signed \(ownPath) is no authority; it needs basicConstraints=CA:TRUE"
        }
        return "\(ownPath): must be signed by a valid authority in \(authorityPath), with a key and a key usage that suit TLS 1.3"
    }

    /// Why some clients will refuse a certificate that nodes accept. The strict rules are those of OpenSSL's
    /// `X509_V_FLAG_X509_STRICT` that tools break by default.
    var doubts: [String] {
        var doubts: [String] = []
        if let type = links.first?.facts.rareKeyType {
            doubts.append(
                "\(ownPath): its \(type) key is refused by some browsers, and by earlier versions of jobboard; use P-256")
        }
        for (index, (facts, path)) in links.enumerated() where links.count > 1 {
            var missing: [String] = []
            if index > 0 || facts.isAuthority {
                if !facts.isCritical(.basicConstraints) { missing.append("a critical basicConstraints") }
                if !facts.has(.keyUsage) { missing.append("keyUsage") }
                if !facts.has(.subjectKeyIdentifier) { missing.append("subjectKeyIdentifier") }
            }
            if !facts.isRoot, !facts.has(.authorityKeyIdentifier) { missing.append("authorityKeyIdentifier") }
            guard !missing.isEmpty else { continue }
            doubts.append(
                "\(path): \(index == 0 ? "the certificate" : "the authority") lacks \(missing.joined(separator: " and ")), so "
                    + "strict clients refuse it, as Python does by default from 3.13 on")
        }
        return doubts
    }
}

extension NIOSSLCertificate {
    func isValid(at now: Int) -> Bool { notValidBefore <= now && now <= notValidAfter }
}
