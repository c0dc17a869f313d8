import CommandSupport

extension WorkCommand {
    /// Deprecated: 8e58e42 took leases from 100 ms to 7 days, while a session lives from 1 s to 24 h. Returns the nearest time
    /// that a session allows. A lease that 8e58e42 refused is returned as it is, for the node to refuse.
    static func sessionTime(forLease lease: Duration) -> Duration {
        guard (Duration.milliseconds(100)...Duration.seconds(604_800)).contains(lease) else { return lease }
        let time = min(max(lease, .seconds(1)), .seconds(86_400))
        if time != lease { Console.note("jobboard: --lease must be from 1s to 24h; using \(time > lease ? "1s" : "24h")") }
        return time
    }

    /// Deprecated: 8e58e42 worked with `-n` up to 1,024, or 10,000 with `--just-consume`. At most 1,000 commands run at a time,
    /// since a session owns no more claims.
    var hasLegacyConcurrency: Bool { (1...(justConsume ? 10_000 : 1024)).contains(concurrency) }
}
