import WireFormat

/// Where the cluster secret is found. Only nodes read it: a client uses the same cluster file and needs no secret.
package enum SecretSource: Sendable, Equatable {
    /// In the cluster file itself: the secret, and the file's path when it was read from one.
    case text(String, file: String?)
    /// In a file of its own.
    case file(String)

    /// Reads the secret. Throws if it is too short, or other users could read or replace its file.
    func read() throws(ConfigurationError) -> String {
        switch self {
        case .text(let secret, let file):
            if let refusal = ClusterSecret.refusal(of: secret) {
                throw ConfigurationError("\(file.map { "\($0): " } ?? "")\"secret\" \(refusal)")
            }
            if let file { _ = try PrivateFile.read(file, as: "the file with the \"secret\"") }
            return secret
        case .file(let path):
            let bytes = try PrivateFile.read(
                path, as: "the \"secret_file\"", ifMissing: "copy the other nodes' secret, or see 'jobboard secret new'")
            // A UTF-8 byte order mark stays part of the secret, or an upgrade could split a cluster.
            let decoded = (try? TextDecoder.utf8(bytes)).flatMap { String(validating: $0, as: UTF8.self) }
            guard var secret = String(validating: bytes, as: UTF8.self) ?? decoded else {
                throw ConfigurationError("\(path): the secret is not UTF-8 text")
            }
            while let last = secret.last, last.isNewline { secret.removeLast() }
            guard !secret.contains(where: \.isNewline) else {
                throw ConfigurationError("\(path): the \"secret_file\" must contain a single line")
            }
            if let refusal = ClusterSecret.refusal(of: secret) { throw ConfigurationError("\(path): the secret \(refusal)") }
            return secret
        }
    }

    /// Names the characters of the secret that people can't see, and that may make it differ from the other nodes'.
    package var invisiblePart: String? {
        guard let scalars = try? read().unicodeScalars, let first = scalars.first, let last = scalars.last else { return nil }
        if first == "\u{feff}" { return "the secret starts with a byte order mark, which is part of it" }
        guard first.properties.isWhitespace || last.properties.isWhitespace else { return nil }
        return "the secret \(last.properties.isWhitespace ? "ends" : "starts") with white space, which is part of it"
    }
}
