import ArgumentParser
import BoardRules
import CommandSupport
import Glibc
import NodeServer
import WireFormat

/// `jobboard tokens`.
struct TokensCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tokens", abstract: "Add, list and revoke the tokens in an access file.",
        discussion: """
            Connections of a changed, revoked or expired principal end within 3 s, and requests in flight have an unknown outcome.

            Manual: Docs/Security.md#the-access-file, Docs/Commands/Security.md#jobboard-tokens
            """,
        subcommands: [Add.self, List.self, Revoke.self])

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Create a token and print it, once. The access file keeps only its hash.",
            discussion: """
                Copy the access file to all nodes afterwards; they reload it within a second. The name "anonymous" gets no \
                token: it gives roles to clients without one.

                Examples:
                  jobboard tokens add shop --roles post --boards mail --access-file access.json
                  jobboard tokens add mailers --roles work --who-prefix mailer- \\
                    --access-file access.json --file mailers.token

                Manual: Docs/Security.md#roles, Docs/Security.md#replacing-a-token
                """)

        @Argument(
            help: ArgumentHelp("The principal: the name under which the token's holder appears in logs.", valueName: "name"))
        var name: String

        @Option(
            help: ArgumentHelp(
                "read, post, work, cancel, schedule, signal or admin. Required for a new name.", valueName: "role,…"))
        var roles: [String] = []

        @Option(help: ArgumentHelp("Allow only these boards. Default: all.", valueName: "name,…"))
        var boards: [String] = []

        @Option(help: ArgumentHelp("Allow only worker names that start with this.", valueName: "text"))
        var whoPrefix: String?

        @Option(help: ArgumentHelp("How long the token is valid. Default: until it is revoked.", valueName: "duration"))
        var validFor: Lifetime?

        @Option(
            help: ArgumentHelp("Write the token to this new private file instead of standard output.", valueName: "file"),
            completion: .file())
        var file: String?

        @OptionGroup var access: AccessFileOptions

        func run() async throws {
            let wanted = try grant()
            guard name != Grant.anonymous || file == nil && validFor == nil else {
                throw CommandFailure.usage("anonymous has no token, so --file and --valid-for don't apply")
            }
            var isWritten = false
            do {
                let token = try access.change(creating: true) { contents in
                    let token = try add(wanted, to: &contents)
                    try contents.check()
                    guard let token, let file else { return token }
                    try NewFile.write("\(token)\n".utf8, to: file, isPrivate: true)
                    isWritten = true
                    return nil
                }
                if let token { try Console.write(token + "\n") }
            } catch {
                if isWritten, let file { unlink(file) }
                throw error
            }
        }

        private func grant() throws -> Grant {
            func items(_ lists: [String]) -> [String] {
                lists.flatMap { $0.split { $0 == "," || $0.isWhitespace }.map(String.init) }
            }
            var grant = Grant(principal: name, roles: [], boards: boards.isEmpty ? nil : items(boards), whoPrefix: whoPrefix)
            for word in items(roles) {
                guard let role = AccessRoles(name: Spelling.word(word)) else {
                    throw CommandFailure.usage("unknown role '\(word)'; use read, post, work, cancel, schedule, signal or admin")
                }
                grant.roles.insert(role)
            }
            return grant
        }

        private func add(_ wanted: Grant, to contents: inout AccessFile) throws -> String? {
            let index = contents.entries.firstIndex { $0.name == name } ?? contents.entries.count
            if index == contents.entries.count {
                guard !wanted.roles.isEmpty else { throw CommandFailure.usage("--roles is required for a new name") }
                contents.entries.append(AccessFile.Entry(wanted))
            } else if wanted != contents.entries[index].grant, wanted != Grant(principal: name, roles: []) {
                throw CommandFailure.usage("\(name) exists with other roles or limits; edit them in the file, or revoke it first")
            }
            guard name != Grant.anonymous else { return nil }
            guard validFor != nil || contents.entries[index].tokens.last?.expires == nil else {
                throw CommandFailure.usage("the token of \(name) expires, so its replacement needs --valid-for too")
            }
            let end = try validFor.map {
                JobTimestamp(milliseconds: JobTimestamp.now.milliseconds + Int64(try $0.checked() / .milliseconds(1)))
            }
            return contents.entries[index].addToken(expires: end)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List the tokens of an access file, with their roles and limits.",
            discussion: """
                ID is the start of the token's SHA-256. Of two tokens with one name, the older comes first.

                Example:
                  jobboard tokens list --access-file access.json

                Manual: Docs/Security.md#the-access-file
                """)

        @OptionGroup var access: AccessFileOptions
        @OptionGroup var output: OutputOptions

        private typealias Row = (entry: AccessFile.Entry, token: AccessFile.Token?)

        func run() async throws {
            let rows = try access.read().entries.flatMap { entry -> [Row] in
                entry.tokens.isEmpty ? [Row(entry: entry, token: nil)] : entry.tokens.map { Row(entry: entry, token: $0) }
            }
            let columns = ["NAME", "ID", "ROLES", "BOARDS", "WHO PREFIX", "EXPIRES"].map { TextTable.Column($0) }
            try RowPrinter.print(rows, output.format, columns: columns, id: { $0.token?.id ?? $0.entry.name }) { json, row in
                json.beginObject()
                json.field("name", row.entry.name)
                json.field("id", row.token?.id)
                Grant.rightsTable.writeKeys(of: row.entry.grant, to: &json)
                json.field("expires", row.token?.expires.map { RFC3339.text($0) })
                json.endObject()
            } cells: { row in
                let grant = row.entry.grant
                return [
                    row.entry.name, row.token?.id ?? "-", grant.roles.names.joined(separator: ","),
                    grant.boards?.joined(separator: ",") ?? "all", grant.whoPrefix ?? "-",
                    row.token?.expires.map { RFC3339.text($0) } ?? "never",
                ]
            }
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Remove a name with all its tokens, or one token.",
            discussion: """
                Copy the access file to all nodes afterwards. They close the connections and streams that used the token.

                Examples:
                  jobboard tokens revoke shop --access-file access.json
                  jobboard tokens revoke shop --id 3fa85f64 --access-file access.json --yes

                Manual: Docs/Security.md#replacing-a-token
                """)

        @Argument(help: ArgumentHelp("The principal.", valueName: "name"))
        var name: String

        @Option(help: ArgumentHelp("Only the token with this ID, as 'tokens list' shows it.", valueName: "digits"))
        var id: String?

        @OptionGroup var access: AccessFileOptions
        @OptionGroup var confirmation: ConfirmationOptions

        func run() async throws {
            var preview = try access.read()
            try revoke(in: &preview)
            guard try confirmation.allows(id.map { "revoke token \($0) of \(name)" } ?? "revoke all access of \(name)") else {
                return
            }
            try access.change(revoke)
        }

        private func revoke(in contents: inout AccessFile) throws {
            // The name is not repeated, in case it is a token.
            guard let index = contents.entries.firstIndex(where: { $0.name == name }) else {
                throw CommandFailure(
                    .notFound, code: "not_found", "\(access.accessFile) has no such name; see 'jobboard tokens list'")
            }
            guard let id else {
                _ = contents.entries.remove(at: index)
                return
            }
            guard let token = contents.entries[index].tokens.firstIndex(where: { $0.id == id.lowercased() }) else {
                throw CommandFailure(
                    .notFound, code: "not_found", "\(name) has no token with this ID; see 'jobboard tokens list'")
            }
            contents.entries[index].tokens.remove(at: token)
        }
    }
}
