/// The most recent openings of a data folder, without gaps. Used to detect a folder that was replaced by an older copy.
///
/// Each node durably records how it last met every other node's folder: in which opening, and at which age. If a folder does not
/// know that, it is an older copy: it lacks votes and entries that were acknowledged since.
package struct OpeningHistory: Sendable, Equatable {
    /// How many openings are remembered. They fit in one copy of the superblock.
    package static let most = 96

    /// The number of the newest opening.
    package private(set) var last: UInt32
    /// The remembered openings, the newest last.
    private var marks: [OpeningMark]

    /// `stamps`: of the remembered openings, the newest last. Nil if the values can't be those of a folder.
    package init?(last: UInt32, stamps: [UInt32]) {
        guard last <= UInt32(Int32.max), stamps.count <= min(Self.most, Int(last)) else { return nil }
        let first = last + 1 - UInt32(stamps.count)
        self.last = last
        marks = stamps.enumerated().map { OpeningMark(number: first + UInt32($0), stamp: $1) }
    }

    /// A folder that was opened this many times, without any record of these openings.
    package init(after last: UInt32) {
        self.last = last
        marks = []
    }

    package var newest: OpeningMark? { marks.last }

    package var stamps: [UInt32] { marks.map(\.stamp) }

    package mutating func open(chance: UInt16) {
        last += 1
        marks.append(OpeningMark(number: last, chance: chance))
        if marks.count > Self.most { marks.removeFirst() }
    }

    /// The folder has been in use for a while since it was opened, or since the last call.
    package mutating func age() {
        guard let newest else { return }
        // After months, it counts as another opening.
        guard newest.age < .max else { return open(chance: newest.chance) }
        marks[marks.count - 1].age += 1
    }

    /// Whether this folder was once in this opening, and at this age. Openings older than the remembered ones are assumed to be
    /// its own.
    package func includes(_ opening: OpeningMark) -> Bool {
        guard opening.number <= last else { return false }
        let back = Int(last - opening.number)
        guard back < marks.count else { return true }
        let own = marks[marks.count - 1 - back]
        return own.chance == opening.chance && own.age >= opening.age
    }

    /// Called when this folder turns out to be an old copy that lacks `opening`. The node learns from its peers what it lost,
    /// so openings up to this one no longer prove that the folder is old.
    package mutating func yield(to opening: OpeningMark) {
        self = OpeningHistory(after: max(last, opening.number))
    }
}

/// One opening of a node's data folder and its age, as other nodes remember it.
package struct OpeningMark: Sendable, Equatable {
    /// Increases with each opening.
    package var number: UInt32
    /// A random number. It distinguishes openings with the same number, since an old copy of the folder counts on from where it
    /// was made.
    package var chance: UInt16
    /// Increases every few minutes while the node writes to the folder. So a copy that was made meanwhile is recognised, too.
    package var age: UInt16

    /// More openings than any folder can have; counting on from here does not overflow.
    package static let lastNumber = UInt32(1) << 30

    package init(number: UInt32, chance: UInt16, age: UInt16 = 0) {
        self.number = number
        self.chance = chance
        self.age = age
    }

    package init(number: UInt32, stamp: UInt32) {
        self.init(
            number: number, chance: UInt16(truncatingIfNeeded: stamp), age: UInt16(truncatingIfNeeded: stamp >> 16))
    }

    /// Everything but the number, in 4 bytes.
    package var stamp: UInt32 { UInt32(age) << 16 | UInt32(chance) }

    /// Whether this is the same opening at a greater age.
    package func continues(_ other: OpeningMark) -> Bool {
        number == other.number && chance == other.chance && age > other.age
    }
}

/// What two nodes find out when they connect, by comparing the openings of their folders with those that the other has
/// recorded.
package enum Meeting: Sendable, Equatable {
    case isFine
    /// This node's folder is an old copy, which does not know this opening.
    case lacks(OpeningMark)
    /// The other node's folder is an old copy, which does not know this opening.
    case otherLacks(OpeningMark)

    /// `met`: the last opening of the other node's folder that this node has recorded. `isMetAs`: the last opening of this
    /// node's folder that the other node has recorded.
    package init(own: OpeningHistory?, isMetAs: OpeningMark?, other: OpeningHistory?, met: OpeningMark?) {
        if let own, let isMetAs, !own.includes(isMetAs) {
            self = .lacks(isMetAs)
        } else if let other, let met, !other.includes(met) {
            self = .otherLacks(met)
        } else {
            self = .isFine
        }
    }
}
