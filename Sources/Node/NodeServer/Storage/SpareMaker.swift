import Dispatch
import EventLog

/// Prepares the log's next segments on a queue of its own, as long as the disk has space for them.
struct SpareMaker {
    private let queue = DispatchQueue(label: "jobboard.spare", qos: .utility)
    private let folder: String
    private let options: EventLogOptions
    private(set) var isBusy = false
    /// When the free space is checked next, in nanoseconds.
    private var nextCheckAt: UInt64 = 0

    init(folder: String, options: EventLogOptions) {
        self.folder = folder
        self.options = options
    }

    func isCheckDue(now: UInt64) -> Bool { now >= nextCheckAt }

    mutating func checked(now: UInt64) { nextCheckAt = now + 1_000_000_000 }

    /// Makes one spare. `done` is called on the queue, with the reason if that failed.
    mutating func start(done: @escaping @Sendable (DiskError.Reason?) -> Void) {
        isBusy = true
        queue.async { [folder, options] in
            do throws(DiskError) {
                let disk = try PosixDisk(path: folder, access: .helper)
                try SparePreparer.prepare(on: disk, segmentBytes: options.segmentBytes, atMost: options.readySpares)
                done(nil)
            } catch {
                done(error.reason)
            }
        }
    }

    mutating func ended() { isBusy = false }
}
