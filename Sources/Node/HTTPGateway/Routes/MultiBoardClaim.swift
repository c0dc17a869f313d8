import BoardRules
import Jobboard

/// A claim of the first jobs of several boards.
struct MultiBoardClaim: Sendable {
    let who: String
    private let count: Int
    private let length: BoardClient.ClaimLength
    private let name: String?
    private let priorities: JobPriorities
    private let boards: [(name: String, weight: UInt64)]

    init(_ body: RequestJSON, who: String) throws(Problem) {
        self.who = who
        count = Int(body.number("count") ?? 1)
        length = try body.claimLength()
        name = body.string("name")
        priorities = JobPriorities(words: body.strings("priorities"))
        boards = (body.items("boards") ?? []).map { item in
            let board = RequestJSON(text: body.text, value: item)
            return (board.string("board") ?? "", board.number("weight") ?? 1)
        }
    }

    var boardNames: [String] { boards.map(\.name) }

    func run(_ client: BoardClient, wait: Duration) async throws -> [Job] {
        var jobs: [Job] = []
        for board in inRandomOrder where jobs.count < count {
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
    private var inRandomOrder: [String] {
        var (rest, order) = (boards, [String]())
        while !rest.isEmpty {
            var ticket = UInt64.random(in: 0..<rest.reduce(0) { $0 + $1.weight })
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
                case (.success(let jobs), .success(let known)) where !known.isEmpty: await client.abandonAll(jobs, who: who)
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
        try await client.claimNext(
            on: board, who: who, count: count, wait: wait, length, priorities: priorities, name: name)
    }
}
