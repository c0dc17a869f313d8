extension SecretSource {
    /// Deprecated: a short `secret`, or one in a cluster file that is not private, which 8e58e42 accepted. A node starts with it
    /// and reports these weaknesses. A `secret_file` has none, since `read` refuses them.
    package var weaknesses: [String] {
        guard case .text(let secret, let file) = self else { return [] }
        var found: [String] = []
        if let refusal = ClusterSecret.refusal(of: secret) {
            found.append("\(file.map { "\($0): " } ?? "")\"secret\" \(refusal)")
        }
        do throws(ConfigurationError) {
            if let file { _ = try PrivateFile.read(file, as: "the file with the \"secret\"") }
        } catch {
            found.append(error.description)
        }
        return found
    }
}
