import BoardRules
import WireFormat

/// Exchanges, unstarted abandons and callers' sessions. They are apart from `commands()`, whose values must not change.
extension Dice {
    private mutating func unstartedAbandon() -> Command {
        .abandonUnstarted(credential(), delayMilliseconds: maybe { $0.number() })
    }

    /// One operation of each kind.
    mutating func operations() -> [Command] {
        var all = commands().filter(\.isOperation)
        for case .claimNext(var want) in all {
            want.fillsUp = true
            all.append(.claimNext(want))
        }
        return all + [unstartedAbandon(), .refuse(error())]
    }

    mutating func exchangeCalls() -> [SessionCommand] {
        let all = operations()
        let smallest = Command.post(board: "", jobs: [])
        let commands = [unstartedAbandon(), .exchange(list { all[$0.below(all.count)] }), .exchange([smallest, smallest])]
        return (commands + all.map { .exchange([$0]) }).map {
            SessionCommand(session: number(), sequence: number(), acknowledgedBelow: number(), command: $0)
        }
    }

    mutating func exchangeRequests() -> [Request] {
        exchangeCalls().map { call in
            let token = maybe { SessionToken(high: $0.next(), low: $0.next()) }
            return .write(call, Sending(term: number(), isRepeated: coin(), session: token))
        }
    }

    mutating func exchangeResponses() -> [Response] {
        let jobs = list { $0.job() }
        let all: [Outcome] = [
            .created(position: number(), time: time()), .posted(jobs, duplicates: jobs.map { _ in coin() }),
            .claimed(list { $0.job() }), .changed(job()), .refused(error()),
        ]
        return [.replayed(.exchanged(list { all[$0.below(all.count)] }))] + all.map { .outcome(.exchanged([$0])) }
    }
}
