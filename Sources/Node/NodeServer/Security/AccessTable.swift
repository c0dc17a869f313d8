import BoardRules
import Crypto
import WireFormat

/// An access file, arranged for finding a caller's principal.
final class AccessTable: Sendable {
    /// Equal for files that differ only in layout and comments.
    let digest: UInt64
    private let anonymous: Principal?
    private let byHash: [String: (principal: Principal, expires: JobTimestamp?)]

    init(_ file: AccessFile) {
        digest = max(1, UInt64(AccessFile.hash(file.text).prefix(12), radix: 16) ?? 0)
        anonymous = file.entries.first { $0.name == Grant.anonymous }.map { Principal($0.grant, salt: nil) }
        byHash = file.entries.reduce(into: [:]) { all, entry in
            let principal = Principal(entry.grant, salt: entry.salt)
            for token in entry.tokens { all[token.sha256] = (principal, token.expires) }
        }
    }

    /// `now`: in milliseconds since 1970.
    func principal(of caller: Caller, now: Int64) throws(JobboardError) -> Principal {
        guard let token = caller.token else {
            guard let anonymous else { throw JobboardError.tokenRequired }
            return anonymous
        }
        guard let (principal, expires) = byHash[AccessFile.hash(Array(token.secret.utf8))] else {
            throw JobboardError(.unauthorized, "the token is wrong or revoked, or the node's access file doesn't have it yet")
        }
        if let expires, expires.milliseconds <= now {
            throw JobboardError(.unauthorized, "the token of \(principal.name) expired at \(RFC3339.text(expires))")
        }
        return principal
    }

    /// The hashes of the principals that can log in.
    func principals(at now: Int64) -> Set<UInt64> {
        let holders = byHash.values.filter { $0.expires?.milliseconds ?? .max > now }.map(\.principal)
        return Set((holders + [anonymous].compactMap(\.self)).map(\.hash))
    }

    func nextExpiry(after now: Int64) -> Int64 {
        byHash.values.compactMap(\.expires?.milliseconds).filter { $0 > now }.min() ?? .max
    }
}

/// Who makes a request.
final class Principal: Sendable, Equatable {
    let grant: Grant
    /// Stands for the principal in its sessions, and is never 0. A name that is revoked and added again has another salt.
    let hash: UInt64
    private let salt: SymmetricKey?

    init(_ grant: Grant, salt: String?) {
        self.grant = grant
        let text = "\(grant.principal ?? Grant.anonymous) \(salt ?? "")"
        hash = max(1, UInt64(AccessFile.hash(Array(text.utf8)).prefix(16), radix: 16) ?? 0)
        self.salt = salt.map { SymmetricKey(data: Array($0.utf8)) }
    }

    var name: String { grant.principal ?? Grant.anonymous }

    static func == (left: Principal, right: Principal) -> Bool { left.grant == right.grant && left.salt == right.salt }

    /// Clients compute the digests of their keys, so without this one could fetch the answers of another.
    func salted(_ key: IdempotencyKey) -> IdempotencyKey {
        guard let salt else { return key }
        var name = ByteWriter()
        name.digest(key.name.text)
        let digest = HMAC<SHA256>.authenticationCode(for: name.bytes, using: salt).withUnsafeBytes { code in
            ContentDigest(
                high: UInt64(bigEndian: code.loadUnaligned(as: UInt64.self)),
                low: UInt64(bigEndian: code.loadUnaligned(fromByteOffset: 8, as: UInt64.self)))
        }
        return IdempotencyKey(name: IdempotencyKey.Name(text: digest), content: key.content, isAutomatic: key.isAutomatic)
    }
}
