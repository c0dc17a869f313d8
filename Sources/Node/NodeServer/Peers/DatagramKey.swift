import Crypto

/// Authenticates datagrams by the first 16 bytes of HMAC-SHA-256 (RFC 2104; truncation as its section 5 allows).
package struct DatagramKey: Sendable {
    static let codeBytes = 16

    private let key: SymmetricKey

    init(_ key: SymmetricKey) { self.key = key }

    init(_ bytes: [UInt8]) { key = SymmetricKey(data: bytes) }

    func code(over bytes: some Sequence<UInt8>) -> [UInt8] {
        Array(HMAC<SHA256>.authenticationCode(for: Array(bytes), using: key).prefix(Self.codeBytes))
    }

    /// Compares in constant time.
    func isValid(_ code: some Collection<UInt8>, over bytes: some Sequence<UInt8>) -> Bool {
        let expected = self.code(over: bytes)
        guard code.count == expected.count else { return false }
        return zip(code, expected).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
