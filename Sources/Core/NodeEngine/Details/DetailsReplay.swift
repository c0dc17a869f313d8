import BoardState
package import Primitives

/// Handles large details during a replay of the log. Unlike a running engine, it waits for each read and write of the files.
package struct DetailsReplay {
    private(set) var cache: DetailsCache
    private let files: (any DetailsRecorder)?
    /// The bytes that the last call of `take` has added and freed.
    private(set) var lastStep = DetailsGrowth.Step()

    package init(_ settings: DetailsSettings, files: (any DetailsRecorder)?) {
        cache = DetailsCache(limit: settings.cacheBytes)
        self.files = files
    }

    /// Caches the details that the state has set since the last call, and gives its finished jobs their details.
    /// - Parameters:
    ///   - archived: the archive has the jobs before this position already, so their details aren't read.
    ///   - hasPeers: if so, a job whose details can't be read is left for the archive to copy from them.
    package mutating func take(from state: inout AppliedState, archived: UInt64 = 0, hasPeers: Bool = false) throws {
        guard state.machine.hasDetailsChanges else {
            lastStep = DetailsGrowth.Step()
            return
        }
        lastStep = state.moveDetails(to: &cache)
        try state.changeUnfilledFinished { record, reference in
            let bytes = record.consumed < archived ? [] : try cache[reference] ?? files?.read(reference)
            if bytes != nil || !hasPeers { record.job.fill(with: bytes) }
        }
        try store(cache.trim())
    }

    /// Gives the files all details that they lack.
    package mutating func flush() throws { try store(cache.flush()) }

    private mutating func store(_ details: [LargeDetails]) throws {
        if !details.isEmpty, let files { cache.stored(try files.store(details)) }
    }
}

/// A node's details files, as a replay uses them.
package protocol DetailsRecorder: AnyObject {
    var hasFiles: Bool { get }
    /// Returns the keys that the files have got since the last call.
    func store(_ details: [LargeDetails]) throws -> [UInt64]
    /// Nil if no file has an intact copy of the details.
    func read(_ reference: DetailsReference) throws -> [UInt8]?
}
