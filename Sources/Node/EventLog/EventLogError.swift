/// Why the log refused or failed an operation.
package struct EventLogError: Error, Sendable, Equatable, CustomStringConvertible {
    package enum Code: Sendable, Equatable {
        /// The folder belongs to another cluster or node.
        case wrongIdentity
        /// The folder belongs to this node, but in a cluster with other members; nothing in it was changed.
        case wrongMembership
        /// A newer version wrote the folder in a format that this version does not know; nothing in it was changed.
        case newer
        /// The folder has a format that is too old for this version; nothing in it was changed.
        case older
        /// A restore into the folder was interrupted; nothing in it was changed.
        case unfinished
        /// Bytes that were acknowledged are unreadable, or files are missing.
        case damaged
        /// The block is in the log but can't be read. `EventLog.repair` may restore it.
        case missing
        /// The disk is full; nothing was written.
        case noSpace
        /// Descriptors or memory ran out. Nothing was changed, and the call can be repeated later.
        case transient
        /// Another process uses the folder.
        case locked
        /// A disk operation failed. The log accepts no more writes: the content of the disk is unknown until a restart.
        case disk
        /// An earlier write or sync failed, or the log has to be opened again for another reason.
        case poisoned
        /// The entry does not fit into a segment; nothing was written.
        case tooLarge
        /// The log has no entry with this index: it was released or not written yet.
        case notInLog
    }

    package var code: Code
    /// One line, for log output and error messages.
    package var description: String

    package init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }

    static func newer(_ what: String, in name: String) -> EventLogError {
        EventLogError(
            .newer,
            "\(name) contains \(what), written by a newer version of jobboard; run that version instead (nothing was changed)"
        )
    }

    package init(_ error: DiskError) {
        let code: Code =
            switch error.reason {
            case .locked: .locked
            case .noSpace: .noSpace
            case .transient: .transient
            case .notFound, .denied, .failed: .disk
            }
        self.init(code, error.description)
    }
}
