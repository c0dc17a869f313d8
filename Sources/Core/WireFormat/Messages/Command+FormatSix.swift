package import BoardRules

/// Format 6 can't say some things, and needn't. There the default for a key takes any holder, like an explicit `same`, and a
/// child inherits nothing anyway.
extension Command {
    package var inFormatSix: Command {
        guard saysMoreThanFormatSix else { return self }
        switch self {
        case .post(let board, let jobs): return .post(board: board, jobs: jobs.map(\.withoutExplicitSame))
        case .consume(let claim, let result, let jobs):
            return .consume(claim, result: result, followUps: jobs.map(\.withoutExplicitSame))
        case .workflow(.record(let want)):
            return want.mapping(children: { child in
                var job = child.withoutExplicitSame
                job.namesNormalPriority = false
                job.inherits = true
                return job
            })
        case .exchange(let operations): return .exchange(operations.map(\.inFormatSix))
        default: return self
        }
    }

    private var saysMoreThanFormatSix: Bool {
        switch self {
        case .post(_, let jobs), .consume(_, _, let jobs): jobs.indices.contains { jobs[$0].chosenConflict == .same }
        case .workflow(.record(let want)):
            want.steps.contains { $0.child.map { $0.chosenConflict == .same || $0.namesNormalPriority || !$0.inherits } ?? false }
        case .exchange(let operations): operations.contains(where: \.saysMoreThanFormatSix)
        default: false
        }
    }
}
