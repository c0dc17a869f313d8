/// How this program was compiled.
enum BuildKind {
    /// A debug build optimises only the core, so its rates say little about jobboard's speed.
    #if DEBUG
        static let isDebug = true
    #else
        static let isDebug = false
    #endif
}
