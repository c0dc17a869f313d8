import Glibc
package import Testing

/// Whether this run includes the long tests, as `Scripts/test --all` does.
package let runsAllTests: Bool = getenv("JOBBOARD_ALL_TESTS") != nil
/// Whether it includes the proofs too, as `Scripts/sweeps` does.
package let runsProofs: Bool = getenv("JOBBOARD_ALL_TESTS").map { String(cString: $0) } == "proofs"

extension Trait where Self == ConditionTrait {
    /// For a test that takes more than a few seconds. `swift test` skips it, and CI runs it.
    package static var long: Self { .enabled(if: runsAllTests, "a long test; run it with Scripts/test --all") }

    /// For a test that computes for minutes, which is too long to run for every commit.
    package static var proof: Self { .enabled(if: runsProofs, "a proof; run it with Scripts/sweeps") }
}
