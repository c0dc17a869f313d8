/// The limits of each group that a pattern matches. A property that is nil sets no limit.
public struct GroupPolicy: Sendable, Equatable {
    /// A limit on how often jobs of a group are claimed.
    public struct Rate: Sendable, Equatable {
        /// The number of claims in each `period`.
        public var count: Int
        package var milliseconds: UInt64
        /// How many claims may come at once after a quiet time. Nil for 1, or for 50 ms worth of claims if that is more.
        public var burst: Int?

        /// Creates a rate of `count` claims per `period`.
        public init(_ count: Int, per period: Duration, burst: Int? = nil) {
            self.count = count
            milliseconds = period.clampedMilliseconds
            self.burst = burst
        }

        /// The time in which `count` claims are allowed.
        public var period: Duration { .milliseconds(milliseconds) }
    }

    /// Which of a group's jobs is claimed next.
    @nonexhaustive public enum Order: UInt8, Sendable, CaseIterable {
        /// The first ready job, by priority and then posting order. Jobs that are delayed or have failed are skipped.
        case ready = 0
        /// Strictly the oldest unclaimed job. While it is delayed, backs off or waits for a dependency, so does the group.
        case fifo = 1

        /// The name in the command line and in JSON.
        public var name: String { self == .ready ? "ready" : "fifo" }
    }

    /// The longest period of a rate or schedule, in milliseconds. It keeps sums of times in microseconds far from overflowing.
    package static let longestPeriod: UInt64 = 366 * 86_400_000

    /// The maximum number of claimed jobs. 0 stops the group.
    public var running: Int?
    /// Up to three rates, all of which apply.
    public var rates: [Rate]
    /// The group's share of claims, compared with other busy groups: 1 to 1,000. Nil for 1.
    public var weight: Int?
    /// Nil for `ready`.
    public var order: Order?
    /// The maximum number of unclaimed and claimed jobs. Further posts are refused with `quota_exceeded`.
    public var maxJobs: Int?
    /// Makes it a *shared limit*: `running` and `rates` bind all matching groups in sum, besides their own policies, and `*`
    /// binds the whole board. It can't have other limits. Needs format 7.
    public var together: Bool

    /// Creates a policy.
    public init(
        running: Int? = nil, rates: [Rate] = [], weight: Int? = nil, order: Order? = nil, maxJobs: Int? = nil,
        together: Bool = false
    ) {
        self.together = together
        self.running = running
        self.rates = rates
        self.weight = weight
        self.order = order
        self.maxJobs = maxJobs
    }

    /// This policy, with the values of `other` where it has none.
    package func filled(from other: GroupPolicy) -> GroupPolicy {
        GroupPolicy(
            running: running ?? other.running, rates: rates.isEmpty ? other.rates : rates, weight: weight ?? other.weight,
            order: order ?? other.order, maxJobs: maxJobs ?? other.maxJobs, together: together)
    }
}

extension GroupPolicy.Rate: CustomStringConvertible {
    /// Such as `30/1m`, without the burst.
    public var description: String { "\(count)/\(FilterAge.text(of: milliseconds))" }

    /// Reads `30/1m`, `30/m` or `30 / minute`.
    package init?(spelled text: String) {
        let parts = text.split(separator: "/", omittingEmptySubsequences: false).map { Spelling.trimmed($0) }
        guard parts.count == 2, let count = Spelling.wholeNumber(parts[0]),
            let period = Spelling.milliseconds(parts[1].first?.isLetter == true ? "1" + parts[1] : parts[1])
        else { return nil }
        self.init(Int(clamping: count), per: .milliseconds(period))
    }

    /// The time between claims in microseconds, rounded up. Precondition: the rate is valid.
    package var interval: Int64 { (Int64(milliseconds) * 1000 + Int64(count) - 1) / Int64(count) }

    /// A waiting group is reopened on the leader's tick, so a high rate can't be reached one claim at a time.
    package var effectiveBurst: Int { burst ?? max(1, min(count, count * 50 / Int(milliseconds))) }
}

/// A policy and the groups that it applies to.
public struct GroupRule: Sendable, Equatable {
    /// A group's name, or a prefix followed by `*`. An exact name wins over prefixes, and a longer prefix over a shorter one.
    public let pattern: String
    /// The limits of each matching group, or of all of them together.
    public let policy: GroupPolicy

    package init(pattern: String, policy: GroupPolicy) {
        self.pattern = pattern
        self.policy = policy
    }

    /// The pattern without its `*`; nil if it is an exact name.
    package static func prefix(of pattern: String) -> String? {
        pattern.utf8.last == UInt8(ascii: "*") ? String(decoding: pattern.utf8.dropLast(), as: UTF8.self) : nil
    }

    /// Whether the pattern matches a group, or all that another pattern does.
    package func covers(_ name: String) -> Bool {
        Self.prefix(of: pattern).map { name.utf8.starts(with: $0.utf8) } ?? pattern.hasSameBytes(as: name)
    }
}

extension String {
    /// Groups and patterns are compared by their bytes.
    package func hasSameBytes(as other: String) -> Bool {
        utf8.count == other.utf8.count && withBytes(and: other) { $0.elementsEqual($1) }
    }

    /// Compares the bytes of two strings, faster than through `utf8`.
    @inlinable package func withBytes(
        and other: String, _ compare: (UnsafeBufferPointer<UInt8>, UnsafeBufferPointer<UInt8>) -> Bool
    ) -> Bool {
        var left = self
        var right = other
        return left.withUTF8 { bytes in right.withUTF8 { compare(bytes, $0) } }
    }
}
