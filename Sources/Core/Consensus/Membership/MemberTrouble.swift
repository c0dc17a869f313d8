/// Why a leader can't rely on a member as a voter.
package enum MemberTrouble: Sendable, Equatable {
    case silent
    case behind
    case shortOfDisk
    /// Its memory limit is too low for the state.
    case shortOfMemory
    /// The member has yet to copy parts of the archive from other members.
    case lacksArchive
    /// Its wall clock is this many milliseconds ahead of the voters' median; negative if it is behind.
    case clock(Int64)
}
