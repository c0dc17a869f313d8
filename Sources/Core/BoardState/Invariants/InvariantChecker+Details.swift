import Primitives

extension InvariantChecker {
    func checkLargeDetails() throws(BrokenInvariant) {
        try require(machine.format.has(.detailsOnDisk), "a job has a reference to its details before format 6")
        var bytes = 0
        var keys = [UInt64]()
        var held = 0
        for slot in slots.indices {
            guard let reference = slots.reference(of: slot) else { continue }
            let job = slots[slot]
            try require(job.state != .complete, "\(job.id) is complete and refers to details")
            try require(
                job.position <= reference.key && reference.key <= job.lastEvent, "\(job.id): no event has set its details")
            bytes += Int(reference.length)
            keys.append(reference.key)
            guard job.lacksDetails else { continue }
            try require(!job.isReady && job.state != .claimed && !job.has(.isSetAside), "\(job.id) is held and active")
            held += 1
        }
        try require(bytes == slots.large.bytes && held == slots.large.held.count, "the large details differ from a recount")
        if let key = Self.repeated(in: keys) { throw BrokenInvariant("two jobs have the details of position \(key)") }
    }
}
