import Testing
import WireFormat

@testable import BoardRules
@testable import JobboardCLI

@Suite struct ExplanationTextTests {
    private static let now = JobTimestamp(milliseconds: 1_000_000)
    private static let soon = JobTimestamp(milliseconds: 1_090_000)

    @Test func `a job's explanation has a line for each fact`() {
        let explanation = JobExplanation(
            reasons: [WaitReason(.backoff, until: Self.soon, failures: 3), WaitReason(.noClaimWaits)], ahead: 512_000,
            isAheadExact: false, lastClaim: JobTimestamp(milliseconds: 940_000))
        #expect(
            ExplanationText.text(of: explanation, now: Self.now) == """
                It can't be claimed yet.
                  backoff: waiting after 3 failures or lost claims until 1970-01-01T00:18:10.000Z, in 1m 30s
                  no_claim_waits: no worker is waiting for such a job
                jobs ahead      at least 512000
                waiting claims  0
                last claim      1m ago

                """)
        let held = JobExplanation(reasons: [WaitReason(.claimed, until: Self.soon, owner: "w\u{7}1", fence: 9)])
        #expect(
            ExplanationText.text(of: held, now: Self.now) == """
                It is claimed.
                  claimed: by w 1, fence 9, with a lease until 1970-01-01T00:18:10.000Z, in 1m 30s
                last claim      never

                """)
    }

    @Test func `a claim's explanation says what it gets, or why nothing`() {
        let nothing = ClaimExplanation(
            reasons: [
                WaitReason(.otherJobs, jobs: 2), WaitReason(.delayed, until: Self.soon, jobs: 1), WaitReason(.claimed, jobs: 4),
            ])
        #expect(
            ExplanationText.text(of: nothing, now: Self.now) == """
                It would get nothing.
                  other_jobs: 2 of the board's jobs can be claimed, but not with this name or priority
                  delayed: 1 of the board's jobs, the first until 1970-01-01T00:18:10.000Z, in 1m 30s
                  claimed: 4 of the board's jobs
                waiting claims  0
                last claim      never

                """)
    }

    @Test func `as JSON each reason has only its own fields`() {
        var writer = JSONWriter()
        writer.write(JobExplanation(reasons: [WaitReason(.trashed, text: "broken")]))
        #expect(
            writer.text == """
                {"verdict":"ended","reasons":[{"reason":"trashed","text":"broken"}],"ahead":null,"ahead_is_exact":true,\
                "waiting_claims":0,"last_claim":null}
                """)
    }
}
