import CommandSupport
import Synchronization

/// Warns of what strict would prevent, once for each name of jobs.
final class StrictAdvice: Sendable {
    /// Names of jobs may contain ids.
    private static let most = 1000

    private let given = Mutex<Set<[String]>>([])

    func give(_ lines: [String], for name: String) {
        for line in lines where given.withLock({ $0.count < Self.most && $0.insert([name, line]).inserted }) {
            Console.warn("jobs named \(name): \(line); see 'jobboard work --strict'")
        }
    }
}
