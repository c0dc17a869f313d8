import BoardRules
import Jobboard
import Testing
import WireFormat

@Suite struct SavedOutcomeTests {
    private static let id = "00000000-0000-4000-8000-000000000001"
    /// Two jobs, since some fields exclude each other.
    private static let saved = """
        {"result":[1.10,1e400],"post":[{"uuid":"\(id)","name":"a","priority":"HIGH","details":{"a":1.10},
        "book":{"uuid":"\(id)","name":"b"},"not_before":"2030-01-02T03:04:05.678Z","key":"k","key_until":"claimed",
        "max_failures":2,"max_failures_is_default":true,
        "max_lost_claims":0,"tags":["t"],"traceparent":"p","lease_ms":3000,"group":"g","after":["\(id)"],
        "after_group":"h","after_failed":"run","max_run_ms":4,"on_conflict":"extend_delay","max_delay_ms":5},
        {"name":"b","key":"k","key_for_ms":6,"delay_ms":7,"expires_after_ms":8,"group":"g","group_inherited":true,"inherit":false,
        "on_trash":{"name":"c","details":[1.10],"max_failures":3}}]}
        """

    @Test func `every field of a follow-up survives`() throws {
        for field in JobField.inputs {
            #expect(Self.saved.contains("\"\(field.key)\":"), "the sample lacks \(field.key)")
        }
        let outcome = try SavedOutcome(json: Array(Self.saved.utf8))
        #expect(outcome.result == Array("[1.10,1e400]".utf8) && outcome.followUps.count == 2)
        #expect(try SavedOutcome(json: outcome.json) == outcome)
    }

    @Test func `no result stays no result`() throws {
        let outcome = SavedOutcome(result: nil, followUps: [NewJob(name: "a")])
        #expect(try SavedOutcome(json: outcome.json) == outcome)
    }
}
