import BoardRules
import Jobboard
import Primitives

/// A claim of the first jobs of several boards.
struct MultiBoardClaim: Sendable {
    struct Board: Sendable, Equatable {
        var name: String
        /// Nil counts as 1.
        var weight: UInt64?
    }

    struct Sources: Sendable, Equatable {
        var boards: [Board] = []
        /// Each board is tried only after those before it.
        var isInOrder = false
    }

    private let want: ClaimNext
    private let boards: [Board]
    private let isInOrder: Bool

    init(_ fields: OperationFields) throws(Problem) {
        _ = try fields.command()
        want = fields.want
        boards = fields.boards
        isInOrder = fields.sources.isInOrder
    }

    private var count: Int { Int(want.count) }

    var boardNames: [String] { boards.map(\.name) }

    /// As operations of an exchange: each board fills up what those before it have left.
    func commands(using random: inout SplitMix64) -> [Command] {
        order(using: &random).enumerated().map { index, board in
            var want = want
            want.board = board
            want.fillsUp = index > 0
            return .claimNext(want)
        }
    }

    /// The outcome of the claim from those of its `commands`. A refusal counts only if nothing was claimed.
    static func joined(_ outcomes: ArraySlice<Outcome>) -> Outcome {
        let jobs = outcomes.flatMap(\.claimedJobs)
        return jobs.isEmpty ? outcomes.first { $0.refusal != nil } ?? .claimed([]) : .claimed(jobs)
    }

    /// As one call for each board.
    func run(_ client: BoardClient, wait: Duration) async throws -> [Job] {
        var random = SplitMix64(seed: JobID.next().low)
        var jobs: [Job] = []
        for board in order(using: &random) where jobs.count < count {
            do {
                jobs += try await next(board, count - jobs.count, client, wait: .zero)
            } catch {
                // What was claimed before is answered.
                if jobs.isEmpty { throw error }
                break
            }
        }
        guard jobs.isEmpty, wait > .zero else { return jobs }
        if isInOrder { return try await firstInOrder(client, wait: wait) }
        return try await first(client, wait: wait)
    }

    /// Boards with a higher weight come first more often.
    private func order(using random: inout SplitMix64) -> [String] {
        guard !isInOrder else { return boardNames }
        var rest = boards
        var order = [String]()
        while !rest.isEmpty {
            var ticket = random.next() % rest.reduce(UInt64(0)) { $0 + ($1.weight ?? 1) }
            let drawn = rest.firstIndex { board in
                let weight = board.weight ?? 1
                guard ticket >= weight else { return true }
                ticket -= weight
                return false
            }
            order.append(rest.remove(at: drawn ?? 0).name)
        }
        return order
    }

    /// Waits at all boards at once. Should several have a job at the same moment, the later ones abandon theirs.
    private func first(_ client: BoardClient, wait: Duration) async throws -> [Job] {
        let result = await withTaskGroup(of: Result<[Job], any Error>.self) { group in
            for board in boards {
                group.addTask {
                    do {
                        return .success(try await next(board.name, count, client, wait: wait))
                    } catch {
                        return .failure(error)
                    }
                }
            }
            var answer = Result<[Job], any Error>.success([])
            for await result in group {
                switch (result, answer) {
                case (.success(let jobs), .success(let known)) where !known.isEmpty: await client.abandonAll(jobs)
                case (.success(let jobs), _) where !jobs.isEmpty:
                    answer = result
                    group.cancelAll()
                case (.failure, .success(let known)) where known.isEmpty && !group.isCancelled: answer = result
                default: break
                }
            }
            return answer
        }
        return try result.get()
    }

    /// Waits at all boards at once, and keeps the jobs of the earliest ones that have any by then.
    private func firstInOrder(_ client: BoardClient, wait: Duration) async throws -> [Job] {
        typealias Answer = (index: Int, result: Result<[Job], any Error>)
        let result = await withTaskGroup(of: Answer.self, returning: Result<[Job], any Error>.self) { group in
            for index in boards.indices {
                group.addTask {
                    do {
                        return (index, .success(try await next(boards[index].name, count, client, wait: wait)))
                    } catch {
                        return (index, .failure(error))
                    }
                }
            }
            var found = [[Job]](repeating: [], count: boards.count)
            var failure: (any Error)?
            for await answer in group {
                switch answer.result {
                case .failure(let error): if failure == nil, !group.isCancelled { failure = error }
                case .success(let jobs):
                    found[answer.index] += jobs
                    guard !jobs.isEmpty, !group.isCancelled else { continue }
                    // The earlier boards may have been woken too. Their waits go on meanwhile, so that their answers arrive.
                    var left = count
                    for earlier in 0..<answer.index where left > 0 {
                        let more = (try? await next(boards[earlier].name, left, client, wait: .zero)) ?? []
                        found[earlier] += more
                        left -= more.count
                    }
                    group.cancelAll()
                }
            }
            let all = Array(found.joined())
            if all.isEmpty, let failure { return .failure(failure) }
            return .success(all)
        }
        let jobs = try result.get()
        if jobs.count > count { await client.abandonAll(Array(jobs[count...])) }
        return Array(jobs.prefix(count))
    }

    private func next(_ board: String, _ count: Int, _ client: BoardClient, wait: Duration) async throws -> [Job] {
        var want = want
        want.board = board
        want.count = UInt32(count)
        return try await client.claimNext(want, wait: wait)
    }
}
