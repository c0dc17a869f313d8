import BoardRules
import WireFormat

extension Dice {
    /// Output, requests, and posts with a signal.
    mutating func conversationCalls() -> [SessionCommand] {
        var want = StepRequest(credential(), steps: list { $0.newStep() })
        for index in want.steps.indices { want.steps[index].answer = maybe { StepAnswer(to: $0.text(), refuses: $0.coin()) } }
        want.unread = list { $0.text() }
        let values = list { EmitRequest.Value($0.text(), json: $0.bytes(), step: $0.maybe { $0.text() }) }
        var emit = EmitRequest(credential(), first: number(), values: values, counts: maybe { $0.bytes() }, isFinal: coin())
        emit.memoryLimit = maybe { $0.number() }
        let recipients: [SignalRequest.Recipient] = [.existing(.job(jobID())), .existing(.key(text())), .post(newJob())]
        let signals = recipients.map { recipient in
            var want = SignalRequest(board: text(), to: recipient, name: text(), value: bytes(), request: maybe { $0.text() })
            want.memoryLimit = maybe { $0.number() }
            return want
        }
        let all: [WorkflowCommand] = [.record(want), .emit(emit)] + signals.map { .send($0) }
        return all.map { SessionCommand(session: 300, sequence: 5, acknowledgedBelow: 4, command: .workflow($0)) }
    }

    mutating func conversationRequests() -> [Request] {
        let query = OutputQuery(board: text(), job: jobID(), topic: maybe { $0.text() }, after: number(), limit: small())
        return [.follow(query, milliseconds: small()), .waitForAnswer(board: text(), request: text(), milliseconds: small())]
    }

    mutating func conversationResponses() -> [Response] {
        var page = OutputPage(entries: list { $0.outputEntry() }, cursor: number())
        page.unknownJobsDroppedThrough = maybe { $0.time() }
        var values = JobWorkflow.Values()
        values.steps = StepList(list { $0.wait() })
        values.undone = maybe { $0.list { $0.wait() } }
        values.inbox = list { dice in
            var signal = JobSignal(dice.text(), value: dice.bytes(), sentOn: dice.time())
            signal.origin = dice.origin()
            signal.post = signal.origin.isPosted ? dice.maybe { $0.newJob() } : nil
            return signal
        }
        values.lastPost = maybe { $0.newJob() }
        values.stepFailures = small()
        values.startingSignals = small()
        var job = workflowJob()
        job.changeWorkflow { $0 = values }
        let states = RequestStatus.State.allCases
        return [.output(page), .job(job), .request(RequestStatus(states[below(states.count)], job: jobID(), value: bytes()))]
    }

    private mutating func origin() -> SignalOrigin {
        SignalOrigin(request: maybe { $0.text() }, isPosted: coin(), hasStartedJob: coin())
    }

    private mutating func wait() -> JobStep {
        var step = JobStep(text(), .signal, startedOn: time())
        step.subject = .signal(text())
        step.origin = origin()
        return step
    }

    private mutating func outputEntry() -> OutputEntry {
        var entry = OutputEntry(OutputEntry.Kind.allCases[below(4)], position: number())
        switch entry.kind {
        case .dropped: return entry
        case .end: return OutputEntry(endAt: number(), state: coin() ? .complete : .trashed, successor: maybe { $0.jobID() })
        case .void: entry.from = number()
        case .value:
            entry.value = bytes()
            entry.attempt = small()
        }
        entry.time = time()
        entry.topic = "t\(small())"
        entry.step = maybe { "s\($0.small())" }
        return entry
    }
}
