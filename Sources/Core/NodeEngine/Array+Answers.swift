import WireFormat

extension Array where Element == EngineEffect {
    /// Takes out the answers from this offset on that must wait for bytes from a disk. `awaiting` may complete an answer in
    /// place, and otherwise returns what is to wait.
    mutating func takeAnswers<Waiting>(from start: Int, awaiting: (inout Response) -> Waiting?) -> [(ClientReference, Waiting)] {
        var taken: [(ClientReference, Waiting)] = []
        var kept = start
        for offset in start..<count {
            if case .reply(let client, var response) = self[offset] {
                if let waiting = awaiting(&response) {
                    taken.append((client, waiting))
                    continue
                }
                self[offset] = .reply(client, response)
            }
            swapAt(kept, offset)
            kept += 1
        }
        removeLast(count - kept)
        return taken
    }
}
