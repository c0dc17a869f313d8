extension Mixer {
    package mutating func combine(_ step: JobStep) {
        combine(UInt64(step.kind.rawValue) << 16 | UInt64(step.state.rawValue) << 8 | (step.isReferenced ? 1 : 0))
        for text in [step.name, step.signal] { combine(text) }
        for time in [step.startedOn, step.endedOn, step.until] { combine(time) }
        combine(step.value)
        if let child = step.child { combine(child) }
        let marks = UInt64(step.order) << 32 | (step.isLate ? 1 << 31 : 0) | UInt64(step.race) << 1 | (step.isUnhandled ? 1 : 0)
        if marks != 0 || step.digest != 0 { for number in [marks, step.digest] { combine(number) } }
        if step.runMilliseconds > 0 || step.isHandled { combine(UInt64(step.runMilliseconds) << 1 | (step.isHandled ? 1 : 0)) }
        if let name = step.attemptOf { combine(name) }
        combine(step.origin)
    }

    package mutating func combine(_ origin: SignalOrigin) {
        guard !origin.isPlain else { return }
        combine(origin.request)
        combine(((origin.isPosted ? 2 : 0) | (origin.hasStartedJob ? 1 : 0)) as UInt64)
    }

    package mutating func combine(_ link: JobLink) {
        combine(link.board)
        combine(link.id)
        combine(link.position)
    }
}
