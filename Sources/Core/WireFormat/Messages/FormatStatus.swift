/// A node's version and formats. They are numbers, since a newer node may name formats that this version does not know. The
/// defaults describe a node of 0.1.0, which reports none of this.
package struct FormatStatus: Sendable, Equatable {
    /// Empty if unknown.
    package var version = ""
    /// The cluster's format, as far as the node has applied the log.
    package var cluster: UInt16 = 1
    /// The format that a version must know to open the node's data folder.
    package var folder: UInt16 = 1
    /// The newest format that the node offers.
    package var newest: UInt16 = 1

    package init() {}
}
