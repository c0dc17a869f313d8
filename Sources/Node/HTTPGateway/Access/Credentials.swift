import BoardRules
import WireFormat

/// Where HTTP requests carry a token.
enum Credentials {
    /// With this prefix, browsers accept the cookie only over TLS and only for this host.
    private static let cookie = "__Host-jobboard-token"

    /// The value of `Set-Cookie`; nil logs out.
    static func cookie(for token: JobboardToken?) -> String {
        "\(cookie)=\(token?.secret ?? ""); Path=/; HttpOnly; Secure; SameSite=Strict" + (token == nil ? "; Max-Age=0" : "")
    }

    static func token(_ text: some StringProtocol) throws(Problem) -> JobboardToken {
        guard let token = try? JobboardToken(String(text)), !token.secret.contains(";") else {
            throw Problem("unauthorized", "the token is malformed")
        }
        return token
    }

    /// The token has been exposed already, but refusing it makes the mistake known.
    static func refuseInPlainText(on connection: Connection, _ security: GatewaySecurity) throws(Problem) {
        guard security.identity != nil, !connection.isEncrypted else { return }
        throw Problem("unauthorized", "a token must be sent over https://")
    }

    /// An `Authorization` without one of our tokens is ignored, since it may be meant for a proxy.
    static func caller(of request: RequestHead, _ rules: CallerRules) throws(Problem) -> Caller {
        if let value = request[.authorization], value.prefix(7).lowercased() == "bearer ", value.contains(JobboardToken.prefix) {
            return Caller(try token(value.dropFirst(7)))
        }
        guard
            let pair = request[.cookie]?.split(separator: ";").map(Spelling.trimmed).first(where: {
                $0.hasPrefix(cookie + "=")
            })
        else { return Caller(nil) }
        // SameSite does not keep out other ports and sibling hosts.
        guard request.isRead || rules.isSameOrigin(request) else {
            throw Problem("forbidden", "a change with the login cookie must come from the console itself", key: "Origin")
        }
        return Caller(try token(pair.dropFirst(cookie.count + 1)))
    }
}
