import FoundationEssentials
import Glibc

/// The process's limit of open descriptors, and how many of them client connections may use.
package enum Descriptors {
    /// With fewer, the node's files and its connections to peers would leave too few for clients.
    package static let minimum = 256

    /// Raises the soft limit to the hard one, and returns the limit that is then in force.
    package static func raiseLimit() -> Int {
        var limit = rlimit()
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        guard getrlimit(resource, &limit) == 0 else { return minimum }
        if limit.rlim_cur < limit.rlim_max {
            var raised = limit
            raised.rlim_cur = limit.rlim_max
            if setrlimit(resource, &raised) == 0 { limit = raised }
        }
        return Int(min(limit.rlim_cur, 1 << 20))
    }

    /// Reserved for descriptors that are neither client connections nor counted by `PosixDisk`: standard streams, event loops and
    /// listening sockets (about 20), streams to and from up to 14 peers, each twice while it is replaced (56), and name lookups;
    /// also for files that the log, its snapshots and the preparation of segments open after the count.
    private static let kept = 128

    /// How many client connections are possible while `files` descriptors are open for files.
    static func connections(limit: Int, files: Int, peerHandshakes: Int) -> Int {
        max(16, limit - kept - peerHandshakes - files)
    }

    /// Counts the open descriptors.
    static func count() -> Int {
        (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd").count) ?? 0
    }
}
