import BoardRules

extension StepCopy {
    /// What to do next, so that the copy's steps are listed and settled in the same order as the original's.
    enum Move: Equatable {
        /// One step, or all of a race.
        case record([JobStep])
        /// Send the signal of a recorded wait, or bring about the end of a child.
        case settle(JobStep)
    }

    /// A move that must wait for its turn.
    private struct Later {
        let move: Move
        let order: UInt32
        let endedOn: JobTimestamp?
        /// The offset of its group.
        let place: Int
    }

    /// Replay reads both orders: marks speak of the steps listed before them, and branches resume as steps were settled. Only a
    /// step that nothing can settle later, such as a sleep that is over, is listed later if others have overtaken it.
    var moves: [Move] {
        let groups = groups
        // The first order among a group and all after it.
        var bounds = [UInt32](repeating: .max, count: groups.count + 1)
        for place in groups.indices.reversed() { bounds[place] = min(bounds[place + 1], Self.order(of: groups[place]) ?? .max) }
        var later: [Later] = []
        var overtaken: Set<Int> = []
        for (place, group) in groups.enumerated() {
            if !Self.settlesAtOnce(group) {
                for step in group where step.child != nil || step.hasTakenSignal {
                    let order = step.order == 0 && step.child != nil ? .max : step.order
                    later.append(Later(move: .settle(step), order: order, endedOn: step.endedOn, place: place))
                }
            } else if let order = Self.order(of: group), order > bounds[place + 1] {
                later.append(Later(move: .record(group), order: order, endedOn: group.first?.endedOn, place: place))
                overtaken.insert(place)
            }
        }
        var rest = later.sorted { ($0.order, $0.place) < ($1.order, $1.place) }[...]
        var moves: [Move] = []
        for (place, group) in groups.enumerated() where !overtaken.contains(place) {
            let start = group[0].startedOn
            while let next = rest.first, next.place < place, next.order < bounds[place],
                Self.settlesAtOnce(group) || next.endedOn ?? start <= start
            {
                moves.append(rest.removeFirst().move)
            }
            moves.append(.record(group))
        }
        return moves + rest.map(\.move)
    }

    /// The steps that are recorded together.
    private var groups: [[JobStep]] {
        var groups: [[JobStep]] = []
        for step in steps {
            if step.race != 0, groups.last?.last?.race == step.race {
                groups[groups.count - 1].append(step)
            } else {
                groups.append([step])
            }
        }
        return groups
    }

    private static func order(of group: [JobStep]) -> UInt32? { group.map(\.order).filter { $0 > 0 }.min() }

    /// Whether recording it settles it. A race that hasn't posted its children was won by a signal from the inbox.
    static func settlesAtOnce(_ group: [JobStep]) -> Bool {
        group.contains { step in
            step.kind == .child ? step.child == nil : step.state != .pending && step.state != .withdrawn && !step.hasTakenSignal
        }
    }
}

extension JobStep {
    var hasTakenSignal: Bool { kind == .signal && state == .done }
}
