package import BoardRules
import FoundationEssentials

extension JobTimestamp {
    /// The time of this machine's clock, for output to users.
    package static var now: JobTimestamp {
        JobTimestamp(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
    }
}
