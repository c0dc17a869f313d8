import BoardRules
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct HeldAnswerTests {
    /// Clients can't decode a refusal that is marked as replayed.
    @Test func `a repeated claim whose job has lost its details gets a plain refusal`() {
        var job = Job(
            id: JobID(high: 1, low: 1), board: "b", name: "n", details: [], priority: .normal,
            createdOn: JobTimestamp(milliseconds: 1), position: 1, lastModified: JobTimestamp(milliseconds: 1))
        job.referencedBytes = 5000
        var response = Response.replayed(.claimed([job]))
        response.changeOutcome(\.withoutHeldJobs)
        guard case .outcome(.refused(let error)) = response else {
            Issue.record("the answer is \(response)")
            return
        }
        #expect(error.code == .overloaded)
    }
}
