/// Raft's logical clock: at most one leader per term.
package typealias Term = UInt64

/// The number of an entry in the log, from 1. Index 0 stands for the state before the first entry.
package typealias LogIndex = UInt64
