import Dispatch
import NIOConcurrencyHelpers

/// Runs work that may block for minutes on a thread of its own. Swift's threads for tasks are only as many as there are
/// processors, and the node's signals and HTTP connections need them meanwhile.
enum BlockingWork {
    private struct Parcel<Value>: @unchecked Sendable {
        let value: Value
    }

    /// The caller uses nothing that `work` uses before this has returned.
    static func run<Value>(_ work: @escaping () throws -> Value) async throws -> Value {
        let work = Parcel(value: work)
        let result: Parcel<Result<Value, any Error>> = await withCheckedContinuation { continuation in
            start { continuation.resume(returning: Parcel(value: Result { try work.value() })) }
        }
        return try result.value.get()
    }

    /// Returns false if the work has not ended after this time. It then goes on.
    static func ends(within time: DispatchTimeInterval, _ work: @escaping @Sendable () -> Void) async -> Bool {
        await withCheckedContinuation { continuation in
            let isAnswered = NIOLockedValueBox(false)
            let answer: @Sendable (Bool) -> Void = { hasEnded in
                let isLate = isAnswered.withLockedValue { isAnswered in
                    defer { isAnswered = true }
                    return isAnswered
                }
                if !isLate { continuation.resume(returning: hasEnded) }
            }
            start {
                work()
                answer(true)
            }
            DispatchQueue.global().asyncAfter(deadline: .now() + time) { answer(false) }
        }
    }

    /// If the system has no thread to spare, the work waits for one of Dispatch's.
    private static func start(_ work: @escaping @Sendable () -> Void) {
        do { try SystemThread.start("jobboard.block", work) } catch { DispatchQueue.global().async(execute: work) }
    }
}
