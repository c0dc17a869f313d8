import BoardRules

/// Finds the recorded child that answers each call of a list or race.
struct ChildMatcher {
    /// What the job knows about a recorded child.
    struct Child {
        let digest: UInt64
        /// Without a check, any call fits it.
        let isChecked: Bool
        let fingerprint: ChildFingerprint?

        func fits(_ call: ChildFingerprint?) -> Bool { !isChecked || call.flatMap { fingerprint?.fits($0) } == true }
    }

    /// The recorded children that have one task and the same names of arguments.
    private struct Shape: Hashable {
        let task: UInt32
        let names: [UInt32]
    }

    /// For each call, the place of its child; nil if it has none.
    private(set) var places: [Int?]
    private var free: [Int: Child]
    private var shapes: [Shape: [Int]] = [:]
    /// The places of a shape, last first: by the names that it shares with a call, and then by their values.
    private var indexes: [Shape: [Set<UInt32>: [[UInt32]: [Int]]]] = [:]

    /// - Parameter recorded: by place. A call's own place is its index.
    init(_ calls: [NewStep], recorded: [Int: Child]) {
        places = calls.map { _ in nil }
        free = recorded
        let children: [Int] = calls.indices.filter { calls[$0].child != nil }
        assign(children) { matcher, index in matcher.free[index]?.digest == calls[index].digest ? index : nil }
        var byDigest = Dictionary(grouping: free.keys.sorted(by: >)) { recorded[$0]?.digest }
        assign(children) { _, index in byDigest[calls[index].digest]?.popLast() }
        guard !free.isEmpty else { return }

        let prints: [ChildFingerprint?] = calls.indices.map {
            places[$0] == nil ? calls[$0].child.flatMap(ChildFingerprint.init) : nil
        }
        assign(children) { matcher, index in matcher.free[index]?.fits(prints[index]) == true ? index : nil }
        var unchecked: [Int] = []
        for (place, child) in free.sorted(by: { $0.key > $1.key }) {
            if !child.isChecked {
                unchecked.append(place)
            } else if let print = child.fingerprint {
                shapes[Shape(task: print.task, names: print.names), default: []].append(place)
            }
        }
        assign(children) { matcher, index in prints[index].flatMap { matcher.firstFree(fitting: $0) } }
        assign(children) { _, _ in unchecked.popLast() }
    }

    /// The first recorded child that answers no call.
    var leftOver: Int? { free.keys.min() }

    private mutating func assign(_ calls: [Int], choose: (inout Self, Int) -> Int?) {
        for index in calls where places[index] == nil && !free.isEmpty {
            guard let place = choose(&self, index) else { continue }
            places[index] = place
            free[place] = nil
        }
    }

    private mutating func firstFree(fitting call: ChildFingerprint) -> Int? {
        var found: [Int] = []
        for (shape, members) in shapes where shape.task == call.task {
            let common = Set(call.names).intersection(shape.names)
            if indexes[shape]?[common] == nil {
                let index = Dictionary(grouping: members) { free[$0]?.fingerprint?.values(of: common) ?? [] }
                indexes[shape, default: [:]][common] = index
            }
            let values = call.values(of: common)
            while let place = indexes[shape]?[common]?[values]?.last {
                guard free[place] == nil else {
                    found.append(place)
                    break
                }
                indexes[shape]?[common]?[values]?.removeLast()
            }
        }
        return found.min()
    }
}
