import ArgumentParser

/// What `board copy` and the post of a listing have in common.
struct CopyOptions: ParsableArguments {
    @Flag(help: "Copy jobs even if some of their parents can't be copied. One that still waits for such a parent is trashed.")
    var dropLostParents = false
}
