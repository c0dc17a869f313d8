/// Numbers the sleeps, waits and races of one run. A loop that calls `sleep("nap")` records `nap`, `nap#2` and so on.
struct WaitCounts: Sendable {
    /// How many of each name the run has asked for.
    var counts: [[UInt8]: Int] = [:]
    /// How many requests of each name the run has got. A timeout takes no number.
    var requests: [[UInt8]: Int] = [:]
    /// The names of the waits that are still waiting.
    var waiting: Set<[UInt8]> = []
    /// For the names that concurrent tasks may have shared; nil if there are none.
    var matcher: WaitMatcher?

    static func numbered(_ name: String, _ number: Int) -> String { number == 1 ? name : "\(name)#\(number)" }
}
