import WireFormat

extension Services {
    /// How a read is to be answered, by its `fresh` and `min_position`; waits for the position first.
    func read(_ request: RouteRequest) async throws(Problem) -> RouteResponse.Read {
        // A fresh read reflects every position that anyone was told of.
        if let position = request.position("min_position"), request.flag("fresh") != true {
            // Beside no node there is none that is sure to be asked.
            guard shared.settings.own != nil else { return .linearizable }
            guard await shared.tail.reach(position, within: shared.settings.limits.answerTime) else {
                throw Problem("unavailable", "timed out waiting for this node to apply position \(position)")
            }
            return .minPosition
        }
        return request.flag("fresh") == false ? .stale : .linearizable
    }
}
