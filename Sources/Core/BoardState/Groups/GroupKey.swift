/// Identifies a group by the bytes of its name, as patterns match it. `String` would take other spellings for the same name.
struct GroupKey: Hashable, Sendable {
    let board: BoardIndex
    let name: String

    static func == (left: GroupKey, right: GroupKey) -> Bool {
        left.board == right.board && left.name.hasSameBytes(as: right.name)
    }

    func hash(into hasher: inout Hasher) {
        var name = name
        hasher.combine(board)
        name.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    }
}
