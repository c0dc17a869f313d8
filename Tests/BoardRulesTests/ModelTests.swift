import Testing

@testable import BoardRules
@testable import BoardState

@Suite struct ModelTests {
    /// A low `namesAtOnce` makes name indexes incomplete; they are then built at a random pace between the commands.
    @Test(arguments: [11, 12, 13, 14, 15, 16] as [UInt64])
    func `the machine does what the plain model does`(seed: UInt64) throws {
        var maker = CommandMaker(seed: seed)
        var limits = BoardLimits()
        (limits.sessionClaims, limits.bulkOperations, limits.endedBulkOperations) = (4, 3, 2)
        if seed > 12 { limits.namesAtOnce = Int(seed) - 13 }
        limits.idempotencyMilliseconds = 1...ModelKeys.lifetime
        var keys = ModelKeys()
        var fixture = BoardFixture(limits: limits)
        var model = Model(limits: limits)
        model.lastSession = fixture.session
        model.now = fixture.time
        var accepted = 0
        for step in 0..<3300 {
            if maker.random.chance(40) {
                fixture.wait(Int64(maker.random.below(400)))
                model.advance(to: fixture.time)
            }
            var live: [Job] = []
            for board in ["x", "y"] { live += try fixture.machine.jobs(JobsQuery(board: board)).jobs }
            maker.look(at: fixture.machine)
            let (command, key) = keys.choose(for: maker.command(live: live), step: step)
            let outcome = fixture.run(command, key: key)
            if !keys.answers(command, key, got: outcome, at: fixture.time), fixture.machine.validate(command) == nil {
                let done = model.run(command, got: outcome)
                #expect(done == (outcome.error == nil), "step \(step): \(command) gave \(outcome)")
                if done { accepted += 1 }
            }
            #expect(fixture.machine.lastPosition == model.position, "step \(step): \(command)")
            for board in ["x", "y"] {
                for state in JobState.allCases {
                    #expect(fixture.machine.count(board: board, state: state) == model.count(board, state))
                }
                let ready = model.items.count { $0.board == board && $0.state == .unclaimed && $0.ready }
                #expect(fixture.machine.claimableCount(board: board) == (model.stops(.claims, board, nil) ? 0 : ready))
            }
            if step % 20 == 0 { fixture.machine.forgetWhatIsOnlyForSpeed() }
            _ = fixture.machine.buildNameIndexes(records: maker.random.below(6))
            if step % 50 == 0 { model.compareAttributes(with: fixture.machine) }
            if step % 100 == 0 { fixture.machine.checkInvariants() }
        }
        #expect(accepted > 1500 && keys.repetitions > 50)
    }
}
