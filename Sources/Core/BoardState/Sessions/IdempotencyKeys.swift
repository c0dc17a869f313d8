/// The idempotency keys of the requests that had an effect. Automatic ones have a table and limits of their own, so that a flood
/// of short-lived clients can't shorten the day for which users' keys are kept.
struct IdempotencyKeys: Sendable {
    private var chosen = KeyTable()
    private var automatic = KeyTable()

    var count: Int { chosen.count + automatic.count }
    var isEmpty: Bool { chosen.isEmpty && automatic.isEmpty }
    var bytes: Int { chosen.bytes + automatic.bytes }

    /// What the fuller table has, by each measure.
    var fullest: (count: Int, bytes: Int) { (max(chosen.count, automatic.count), max(chosen.bytes, automatic.bytes)) }

    /// In the order of a snapshot: the users' keys, and then the automatic ones.
    subscript(offset: Int) -> SavedKey { offset < chosen.count ? chosen[offset] : automatic[offset - chosen.count] }

    /// A copy of a request may have lost its mark on the way, so both tables are searched.
    subscript(name: IdempotencyKey.Name) -> SavedKey? { chosen[name] ?? automatic[name] }

    subscript(isAutomatic isAutomatic: Bool) -> KeyTable {
        get { isAutomatic ? automatic : chosen }
        _modify { if isAutomatic { yield &automatic } else { yield &chosen } }
    }

    /// Forgets at most `most` keys of each table whose time is over.
    mutating func forgetOld(at now: JobTimestamp, _ limits: BoardLimits, most: Int) {
        chosen.forgetOld(at: now, limits, most: most)
        automatic.forgetOld(at: now, limits, most: most)
    }

    func check(at now: JobTimestamp, most: (keys: Int, bytes: Int)) throws(BrokenInvariant) {
        try chosen.check(at: now, most: most)
        try automatic.check(at: now, most: most)
    }
}
