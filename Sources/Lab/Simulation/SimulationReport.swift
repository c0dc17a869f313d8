/// The result of one run.
package struct SimulationReport: Sendable, Equatable {
    package var seed: UInt64
    package var steps: UInt64 = 0
    /// Milliseconds of simulated time.
    package var simulatedMilliseconds: UInt64 = 0
    package var acknowledged = 0
    package var posted = 0
    package var consumed = 0
    package var committedEntries: UInt64 = 0
    /// The clients' operations that the linearizability checker looked at, and their jobs.
    package var checkedOperations = 0
    package var checkedJobs = 0
    /// Milliseconds from the end of all faults until a leader had committed its first entry, and until all logs were equal.
    package var leaderAfter: UInt64 = 0
    package var healedAfter: UInt64 = 0
    package var coverage = Coverage()
    /// A hash over everything that the nodes did, in order: equal seeds give equal hashes.
    package var hash: UInt64 = 0xcbf2_9ce4_8422_2325
}
