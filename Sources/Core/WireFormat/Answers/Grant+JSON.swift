extension Grant {
    private static let names = AccessRoles.all.names

    /// What it allows, without its principal.
    package static let rightsTable = JSONTable<Self>([
        .key("roles", as: .array(.word(names), count: 0...names.count)) { $0.roles.names },
        .ifSet("boards", as: .array(Schemas.board, count: 1...maxBoards), "Omitted if the caller may use all boards.") {
            $0.boards
        },
        .ifSet("who_prefix", "The caller's worker names must start with this.") { $0.whoPrefix },
    ])
}
