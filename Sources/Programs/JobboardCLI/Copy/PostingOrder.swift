import BoardRules

/// The order in which to post the jobs of a board so that their copies wait for the same jobs, and line up in the same way.
///
/// That is their posting order, with one exception. A job that waits for a group comes after the group's first job, since an
/// empty group holds nothing back, and follow-ups may be younger than the job that waits for them. If some of its parts are
/// complete, it comes after all of them.
enum PostingOrder {
    /// `jobs` must be in their posting order.
    static func of(_ jobs: [Job], _ parentage: Parentage) -> [Job] {
        guard jobs.contains(where: { $0.afterGroup != nil || $0.hasParts }) else { return jobs }
        var offsets: [JobID: Int] = [:]
        var firstOfGroup: [[UInt8]: Int] = [:]
        for (offset, job) in jobs.enumerated().reversed() {
            offsets[job.id] = offset
            if let group = job.ownGroup, job.state != .complete { firstOfGroup[Array(group.utf8)] = offset }
        }
        func needs(of job: Job) -> [Int] {
            let singles = (job.after + job.singleParents).compactMap { offsets[$0] }
            let parts = parentage.parts[job.id, default: []].compactMap { offsets[$0] }
            if job.afterGroup == nil || parts.contains(where: { jobs[$0].state == .complete }) { return parts + singles }
            return singles + (job.afterGroup.flatMap { firstOfGroup[Array($0.utf8)] }.map { [$0] } ?? [])
        }
        var order = [Int]()
        var isSeen = Array(repeating: false, count: jobs.count)
        var isPlaced = isSeen
        // Depth first, so that a job pulls in front of itself what it needs. Not recursive, since chains can be long.
        for start in jobs.indices where !isSeen[start] {
            var path = [(offset: start, rest: needs(of: jobs[start])[...])]
            isSeen[start] = true
            while let offset = path.last?.offset {
                if let next = path[path.count - 1].rest.popFirst() {
                    if !isSeen[next] { path.append((next, needs(of: jobs[next])[...])) }
                    isSeen[next] = true
                    continue
                }
                path.removeLast()
                if needs(of: jobs[offset]).allSatisfy({ isPlaced[$0] }) {
                    isPlaced[offset] = true
                    order.append(offset)
                }
            }
        }
        // These are in a cycle through a group, or wait for one. No order of posts brings a cycle about again.
        return (order + jobs.indices.filter { !isPlaced[$0] }).map { jobs[$0] }
    }
}
