import Consensus

extension SplitMix64 {
    /// A stream for one purpose. What is drawn from it is independent of all other streams, and stays when one is added.
    init(seed: UInt64, for purpose: String) {
        self.init(seed: purpose.utf8.reduce(Self.mixed(seed)) { Self.mixed($0 ^ UInt64($1)) })
    }

    /// The stream for a feature that this percentage of all seeds has; nil if this seed lacks it.
    init?(seed: UInt64, for feature: String, percent: UInt64) {
        self.init(seed: seed, for: feature)
        guard below(100) < percent else { return nil }
    }
}
