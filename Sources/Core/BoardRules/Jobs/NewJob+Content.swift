extension NewJob {
    /// A hash of the posted content and the board. It distinguishes a repeated post from a different one with the same UUID, even
    /// if the job has changed since or has lost its details. The trace context is left out: each attempt to post has its own.
    /// So is what to do with another job that has the key.
    package func content(on board: String) -> UInt64 {
        var mixer = contentBeforeDetails(on: board)
        mixer.combine(details)
        return content(afterDetails: mixer)
    }

    /// The content hashes of many jobs at once, which is faster if their details are large.
    package static func contents(of jobs: [NewJob], on board: String) -> [UInt64] {
        var mixers = jobs.indices.map { jobs[$0].contentBeforeDetails(on: board) }
        Mixer.combine(into: &mixers) { jobs[$0].details }
        return jobs.indices.map { jobs[$0].content(afterDetails: mixers[$0]) }
    }

    @inline(__always)
    private func contentBeforeDetails(on board: String) -> Mixer {
        var mixer = Mixer()
        mixer.combine(board)
        mixer.combine(name)
        return mixer
    }

    @inline(__always)
    private func content(afterDetails mixer: Mixer) -> UInt64 {
        var mixer = mixer
        mixer.combine(UInt64(priority.rawValue))
        mixer.combine(book)
        mixer.combine(key)
        mixer.combine(notBefore)
        mixer.combine(delayMilliseconds)
        mixer.combine(expiresAfterMilliseconds)
        mixer.combine(leaseMilliseconds)
        mixer.combine(failureLimit)
        mixer.combine(lostClaimLimit)
        for tag in tags { mixer.combine(tag) }
        if keyUntil != .ended { mixer.combine(keyUntil) }
        if let keyMilliseconds { mixer.combine(keyMilliseconds) }
        if let extras { mixer.combine(extras) }
        return mixer.value
    }
}
