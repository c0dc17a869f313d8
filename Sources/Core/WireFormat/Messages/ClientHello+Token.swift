package import BoardRules

extension ClientHello {
    /// The type of the extension: the client's token.
    private static let tokenType: UInt64 = 3

    /// A client's hello with its token, which must travel only inside TLS.
    package func with(_ token: JobboardToken?) -> ClientHello {
        var hello = self
        if let token { hello.extensions.append(GreetingExtension(type: Self.tokenType, value: Array(token.secret.utf8))) }
        return hello
    }

    package func caller() throws(WireError) -> Caller {
        guard let value = extensions.first(where: { $0.type == Self.tokenType })?.value else { return Caller(nil) }
        guard let token = try? JobboardToken(String(decoding: value, as: UTF8.self)) else { throw WireError("a malformed token") }
        return Caller(token)
    }
}
