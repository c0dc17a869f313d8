/// Holds a job whose large details no reachable node has, or releases it once a copy is back.
package struct JobHold: Sendable, Equatable {
    package var job: JobLink
    /// The key of the details, since the job may get others meanwhile.
    package var key: UInt64
    package var isHeld: Bool
    /// A claim whose answer can't be given, and which ends with the hold; 0 for none. Other claims stay: their owners have the
    /// details.
    package var fence: UInt64

    package init(_ job: JobLink, key: UInt64, isHeld: Bool, fence: UInt64 = 0) {
        self.job = job
        self.key = key
        self.isHeld = isHeld
        self.fence = fence
    }
}
