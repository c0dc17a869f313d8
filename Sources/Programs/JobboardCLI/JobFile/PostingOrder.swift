import BoardRules

/// The order in which to post the jobs of a board so that their copies wait for the same jobs, and line up in the same way.
///
/// That is their posting order, with one exception. A job that waits for a group comes after the group's first job, since an
/// empty group holds nothing back, and follow-ups may be younger than the job that waits for them.
enum PostingOrder {
    /// Returns the offsets of the jobs, which must be given in their posting order.
    static func of(_ jobs: [NewJob]) -> [Int] {
        guard jobs.contains(where: { $0.afterGroup != nil }) else { return Array(jobs.indices) }
        var offsets: [JobID: Int] = [:]
        var firstOfGroup: [[UInt8]: Int] = [:]
        for (offset, job) in jobs.enumerated().reversed() {
            offsets[job.id] = offset
            if let group = job.group { firstOfGroup[Array(group.utf8)] = offset }
        }
        var (order, isSeen) = ([Int](), Array(repeating: false, count: jobs.count))
        var isPlaced = isSeen
        // Depth first, so that a job pulls in front of itself what it needs. Not recursive, since chains can be long.
        for start in jobs.indices where !isSeen[start] {
            var path = [start]
            isSeen[start] = true
            while let offset = path.last {
                var needed = jobs[offset].after.compactMap { offsets[$0] }
                if let group = jobs[offset].afterGroup, let first = firstOfGroup[Array(group.utf8)] { needed.append(first) }
                if let next = needed.first(where: { !isSeen[$0] }) {
                    isSeen[next] = true
                    path.append(next)
                    continue
                }
                path.removeLast()
                if needed.allSatisfy({ isPlaced[$0] }) {
                    isPlaced[offset] = true
                    order.append(offset)
                }
            }
        }
        // These are in a cycle through a group, or wait for one. No order of posts brings a cycle about again.
        return order + jobs.indices.filter { !isPlaced[$0] }
    }
}
