package import BoardRules
import Crypto
package import WireFormat

/// The contents of an access file. `Docs/Commands/Security.md` describes its keys.
package struct AccessFile: Sendable, Equatable {
    package struct Token: Sendable, Equatable {
        /// In hexadecimal.
        package let sha256: String
        package let expires: JobTimestamp?

        /// Names the token in lists and commands.
        package var id: String { String(sha256.prefix(8)) }
    }

    package struct Entry: Sendable, Equatable {
        package var grant: Grant
        /// Keeps the principal's idempotency keys apart from those of others. Nil for `anonymous`.
        let salt: String?
        package var tokens: [Token] = []

        package var name: String { grant.principal ?? "" }

        /// A new principal, without a token.
        package init(_ grant: Grant) {
            self.init(grant, salt: grant.principal == Grant.anonymous ? nil : String(ClusterSecret.fresh().prefix(32)))
        }

        init(_ grant: Grant, salt: String?) {
            self.grant = grant
            self.salt = salt
        }

        /// Returns the token, of which only the hash is kept.
        package mutating func addToken(expires: JobTimestamp?) -> String {
            let token = JobboardToken.prefix + ClusterSecret.fresh()
            tokens.append(Token(sha256: AccessFile.hash(Array(token.utf8)), expires: expires))
            return token
        }
    }

    /// Two, so that a token can be replaced without a gap.
    package static let tokensPerName = 2
    package static let maxBytes = 1 << 20

    package var entries: [Entry] = []

    package init() {}

    /// Errors name the file.
    package init(_ text: [UInt8], path: String) throws(ConfigurationError) {
        let value: JSONValue
        do {
            value = try JSONReader.readFile(JSONReader.withoutComments(try TextDecoder.utf8(text)))
        } catch {
            throw ConfigurationError("\(path): not JSON: \(error.message)")
        }
        do throws(ConfigurationError) {
            var top = try FileSection(value, name: "the file")
            guard let items = top.take("principals")?.items else { throw ConfigurationError("\"principals\" must be an array") }
            try top.refuseOthers()
            for (index, item) in items.enumerated() { entries.append(try Self.entry(item, at: "principals[\(index)]")) }
            try check()
        } catch {
            throw ConfigurationError("\(path): \(error.description)")
        }
    }

    static func hash(_ bytes: [UInt8]) -> String {
        let digits = Array("0123456789abcdef".utf8)
        return String(decoding: SHA256.hash(data: bytes).flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }

    /// Checks what the types of the keys don't.
    package func check() throws(ConfigurationError) {
        var names = Set<String>()
        var hashes = Set<String>()
        for entry in entries {
            func wrong(_ what: String) -> ConfigurationError {
                ConfigurationError("principal \(entry.name.debugDescription): \(what)")
            }
            let form = "1 to 128 ASCII letters, digits, '.', '_' or '-'"
            guard Self.isName(entry.name), entry.name.first.map("._-".contains) == false else {
                throw wrong("the name must be \(form), starting with a letter or digit")
            }
            guard names.insert(entry.name).inserted else { throw wrong("the name is used twice") }
            guard !entry.grant.roles.isEmpty else { throw wrong("at least one role is required") }
            if let boards = entry.grant.boards {
                guard (1...Grant.maxBoards).contains(boards.count) else {
                    throw wrong("list 1 to \(Grant.maxBoards) boards, or omit the list to allow all")
                }
                if let bad = boards.first(where: { !Self.isName($0) }) { throw wrong("board \"\(bad)\" must be \(form)") }
            }
            guard (1...128).contains(entry.grant.whoPrefix?.utf8.count ?? 1) else {
                throw wrong("the prefix must be 1 to 128 bytes")
            }
            guard entry.name != Grant.anonymous || entry.tokens.isEmpty else { throw wrong("it can't have a token") }
            guard entry.name == Grant.anonymous || entry.salt?.utf8.count ?? 0 >= 16 else {
                throw wrong("\"salt\" must be a random string of at least 16 characters")
            }
            guard entry.tokens.count <= Self.tokensPerName else {
                throw wrong("at most \(Self.tokensPerName) tokens are allowed; revoke one first")
            }
            guard entry.tokens.allSatisfy({ hashes.insert($0.sha256).inserted }) else { throw wrong("a token is listed twice") }
        }
    }

    /// One line for each principal.
    package var text: [UInt8] {
        let lines = entries.map { "\n  " + $0.json }
        return Array("{\"principals\": [\(lines.joined(separator: ","))\n]}\n".utf8)
    }

    /// The rule for boards' names.
    private static func isName(_ text: String) -> Bool {
        (1...128).contains(text.utf8.count)
            && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }

    private static func entry(_ value: JSONValue, at place: String) throws(ConfigurationError) -> Entry {
        var fields = try FileSection(value, name: place)
        var grant = Grant(principal: try fields.name("name"), roles: [])
        for name in try fields.texts("roles") {
            guard let role = AccessRoles(name: Spelling.word(name)) else {
                throw ConfigurationError(
                    "unknown role \"\(name)\" in \(place); use read, post, work, cancel, schedule, signal or admin")
            }
            grant.roles.insert(role)
        }
        if value.members?.contains(where: { $0.name == "boards" }) == true { grant.boards = try fields.texts("boards") }
        grant.whoPrefix = try fields.optionalText("who_prefix")
        let salt = try fields.optionalText("salt")
        var entry = Entry(grant, salt: grant.principal == Grant.anonymous ? nil : salt)
        if let tokens = fields.take("tokens") {
            guard let items = tokens.items else { throw ConfigurationError("\"tokens\" in \(place) must be an array") }
            for item in items { entry.tokens.append(try token(item, at: "a token of \(place)")) }
        }
        try fields.refuseOthers()
        return entry
    }

    private static func token(_ value: JSONValue, at place: String) throws(ConfigurationError) -> Token {
        var fields = try FileSection(value, name: place)
        let hash = try fields.name("sha256").lowercased()
        let end = try fields.optionalText("expires")
        guard hash.utf8.count == 64, hash.allSatisfy(\.isHexDigit) else {
            throw ConfigurationError("\"sha256\" in \(place) must be 64 hexadecimal digits")
        }
        if let end, RFC3339.parse(end) == nil {
            throw ConfigurationError("\"expires\" in \(place) must be \(RFC3339.requirement(for: end))")
        }
        try fields.refuseOthers()
        return Token(sha256: hash, expires: end.flatMap { RFC3339.parse($0) })
    }
}

extension AccessFile.Entry {
    var json: String {
        var json = JSONWriter()
        json.beginObject()
        json.field("name", name)
        Grant.rightsTable.writeKeys(of: grant, to: &json)
        if let salt { json.field("salt", salt) }
        json.key("tokens")
        json.beginArray()
        for token in tokens { token.write(to: &json) }
        json.endArray()
        json.endObject()
        return json.text
    }
}

extension AccessFile.Token {
    var json: String {
        var json = JSONWriter()
        write(to: &json)
        return json.text
    }

    fileprivate func write(to json: inout JSONWriter) {
        json.beginObject()
        json.field("sha256", sha256)
        if let expires { json.field("expires", RFC3339.text(expires)) }
        json.endObject()
    }
}
