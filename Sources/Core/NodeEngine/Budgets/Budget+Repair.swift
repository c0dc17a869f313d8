/// What a node spends on a block of its log that no node has whole.
extension Budget {
    static let repairs = [combinedBlocks, combinedCandidates, combinedHashBytes, corruptCopyBytes, corruptSearchBytes]

    package static let combinedBlocks = Budget(
        "combined_blocks", per: .node, 1, .count,
        meaning: "Blocks being reconstructed from corrupt copies at the same time, on a separate thread.",
        whenExceeded: "The block is queued.")

    package static let combinedCandidates = Budget(
        "combined_candidates", per: .request, 1 << 16, .count,
        meaning: "Candidates tried for a block, and for its header, when its corrupt copies have no majority.",
        whenExceeded: "The block stays missing and is retried later.")

    package static let combinedHashBytes = Budget(
        "combined_hash_bytes", per: .request, 16 << 30, .bytes,
        meaning: "Total size of the candidates for one block; fewer are tried for large blocks.",
        whenExceeded: "The block stays missing and is retried later.")

    package static let corruptCopyBytes = Budget(
        "corrupt_copy_bytes", per: .request, 8 << 20, .bytes,
        meaning: "Size of a corrupt copy of a block that is sent to a peer.",
        whenExceeded: "The copy is truncated.")

    package static let corruptSearchBytes = Budget(
        "corrupt_search_bytes", per: .request, 8 << 20, .bytes,
        meaning: "Bytes of the log searched for a corrupt copy whose offset is unknown.",
        whenExceeded: "The search stops.")
}
