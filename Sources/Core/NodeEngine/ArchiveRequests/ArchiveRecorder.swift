package import BoardRules

/// The archive of a node, as recovery uses it while it replays the log.
package protocol ArchiveRecorder: AnyObject {
    /// The position after its last event; 0 if it has none.
    var next: UInt64 { get }
    /// Appends consecutive events. If they do not follow the last one, there is a gap.
    func write(_ page: EventPage)
    /// Removes the events from this position on.
    func cut(at position: UInt64)
    /// Removes what a power loss may have torn, from these positions on. The replay begins there.
    func cutDamage(events: UInt64, finished: UInt64)
    /// The cluster has format 4.
    func beginArchive()
    /// The folder has format 6.
    func useFastChecksums()
    /// The replay has ended, and reads are about to begin.
    func prepareReads()
    var storesFinishedJobs: Bool { get }
    /// The position after the finished jobs that it has.
    var nextFinished: UInt64 { get }
    /// Skips the jobs that it has already.
    func store(_ page: FinishedPage)
    /// Removes the finished jobs from this position on.
    func cutFinished(at position: UInt64)
}
