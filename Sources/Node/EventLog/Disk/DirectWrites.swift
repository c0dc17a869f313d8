import Glibc

/// Lets writes to one file at a time bypass the page cache, which saves allocating, filling and flushing its pages. They still
/// need a sync, since the disk has a cache of its own.
struct DirectWrites {
    /// The descriptor that has O_DIRECT.
    private var file: Int32?
    private var isRefused = false

    /// Does nothing if the file system can't do it.
    mutating func begin(for new: Int32) {
        guard file != new, !isRefused else { return }
        if let file { end(for: file) }
        if fcntl(new, F_SETFL, __O_DIRECT) == 0 { file = new } else { isRefused = true }
    }

    /// To be called before any other use of a file than a sync, since only whole pages could be read or written.
    mutating func end(for used: Int32) {
        guard file == used else { return }
        _ = fcntl(used, F_SETFL, 0)
        file = nil
    }

    /// A write has failed with EINVAL, as on a disk whose sectors are larger than a page. Returns true if it should be repeated.
    mutating func giveUp(on failed: Int32) -> Bool {
        guard file == failed else { return false }
        end(for: failed)
        isRefused = true
        return true
    }
}
