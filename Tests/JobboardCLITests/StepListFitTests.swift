import BoardRules
import CommandSupport
import Testing

@testable import JobboardCLI

@Suite struct StepListFitTests {
    @Test func `an empty call-all may share its name with a step, or with an earlier list`() {
        let steps = StepList([JobStep("x", .value, startedOn: .now), JobStep("y[0]", .child, startedOn: .now)])
        #expect(steps.misfit(ofCalls: [], under: "x", passed: []) == nil)
        #expect(steps.misfit(ofCalls: [NewStep("x", .child(NewJob(name: "part")))], under: "x", passed: []) != nil)
        #expect(steps.misfit(ofCalls: [], under: "y", passed: [Array("y[0]".utf8)]) == nil)
        #expect(steps.misfit(ofCalls: [], under: "y", passed: []) != nil)
    }
}
