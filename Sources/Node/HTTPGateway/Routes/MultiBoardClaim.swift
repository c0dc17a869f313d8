import BoardRules
import Jobboard
import Primitives

/// A claim of the first jobs of several boards.
struct MultiBoardClaim: Sendable {
    struct Board: Sendable, Equatable {
        var name: String
        var weight: UInt64
    }

    private let want: ClaimNext
    private let boards: [Board]

    init(_ fields: OperationFields) throws(Problem) {
        _ = try fields.command()
        (want, boards) = (fields.want, fields.boards)
    }

    private var count: Int { Int(want.count) }

    var boardNames: [String] { boards.map(\.name) }

    /// As operations of an exchange: each board fills up what those before it have left.
    func commands(using random: inout SplitMix64) -> [Command] {
        order(using: &random).enumerated().map { index, board in
            var want = want
            (want.board, want.fillsUp) = (board, index > 0)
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
        return jobs.isEmpty && wait > .zero ? try await first(client, wait: wait) : jobs
    }

    /// Boards with a higher weight come first more often.
    private func order(using random: inout SplitMix64) -> [String] {
        var (rest, order) = (boards, [String]())
        while !rest.isEmpty {
            var ticket = random.next() % rest.reduce(0) { $0 + $1.weight }
            let drawn = rest.firstIndex { board in
                guard ticket >= board.weight else { return true }
                ticket -= board.weight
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

    private func next(_ board: String, _ count: Int, _ client: BoardClient, wait: Duration) async throws -> [Job] {
        var want = want
        (want.board, want.count) = (board, UInt32(count))
        return try await client.claimNext(want, wait: wait)
    }
}
