/// Reconstructs bytes from several corrupt copies of them, with a check that recognises the right result.
///
/// Where all readable copies agree, the byte is certain. For every other byte, the value that most copies have is taken; on a
/// tie, every value that a copy has is tried, and all 256 values if no copy is readable. This is done if it makes no more
/// candidates than the limit allows.
///
/// Otherwise, for example when one of two copies has lost a whole sector, uncertain bytes that are close together form a run.
/// Each run is taken from one copy as a whole, or, if two copies have lost adjoining parts, from one copy up to some offset and
/// from another after it.
///
/// Only the check decides, so a wrong result is as unlikely as a collision of the digest that it compares.
package struct CopyCombination {
    /// Uncertain bytes belong to one run if there are fewer than this many certain bytes between them.
    private static let reach = 16

    /// A range on which the copies disagree, and its possible values.
    private struct Choice {
        var range: Range<Int>
        var options: [[UInt8]]
        /// Also combine every two options, for every split point: the first up to there, the second from there on.
        var isSplit = false

        private var splits: Int { isSplit ? range.count - 1 : 0 }

        /// The number of possible values; nil if it overflows.
        var count: Int? {
            let (pairs, isTooMany) = (options.count * (options.count - 1)).multipliedReportingOverflow(by: splits)
            return isTooMany ? nil : options.count + pairs
        }

        /// The possible value with this number. The plain options come first, then the combined ones.
        func value(_ number: Int) -> [UInt8] {
            guard number >= options.count else { return options[number] }
            let (pair, split) = (number - options.count).quotientAndRemainder(dividingBy: splits)
            let (first, second) = pair.quotientAndRemainder(dividingBy: options.count - 1)
            let other = second < first ? second : second + 1
            return Array(options[first][...split] + options[other][(split + 1)...])
        }
    }

    /// The bytes of each copy; nil where they can't be read.
    private let copies: [[UInt8?]]
    /// The bytes that are certain; 0 elsewhere.
    private var bytes: [UInt8]
    /// The offsets of uncertain bytes, where the copies disagree or none can be read; ascending.
    private var open: [Int] = []
    /// Whether the byte at each offset is uncertain.
    private var isOpen: [Bool]

    /// `range`: the part of the block to reconstruct. `known`: bytes that are known for certain, by offset in that part.
    package init(_ copies: [BlockCopy], _ range: Range<Int>, known: [Int: UInt8] = [:]) {
        self.copies = copies.map { $0.readable(range) }
        bytes = [UInt8](repeating: 0, count: range.count)
        isOpen = [Bool](repeating: false, count: range.count)
        for offset in bytes.indices {
            if let byte = known[offset] ?? agreed(at: offset) {
                bytes[offset] = byte
            } else {
                open.append(offset)
                isOpen[offset] = true
            }
        }
    }

    /// The byte that all readable copies agree on; nil if they disagree or none can be read.
    private func agreed(at offset: Int) -> UInt8? {
        var agreed: UInt8?
        for copy in copies {
            guard let byte = copy[offset] else { continue }
            guard agreed == nil || agreed == byte else { return nil }
            agreed = byte
        }
        return agreed
    }

    /// The first candidate that `accepts` takes; nil if there is none, or if there are more than `limit` candidates to try.
    ///
    /// `changedFrom`: the first offset at which the candidate differs from the previous one, so that the check can resume
    /// there.
    package func find(atMost limit: Int, accepts: (_ candidate: [UInt8], _ changedFrom: Int) -> Bool) -> [UInt8]? {
        var left = limit
        if let found = find(open.map { $0..<$0 + 1 }, &left, accepts) { return found }
        let runs = runs()
        guard runs.count < open.count else { return nil }
        return find(runs, &left, accepts) ?? find(runs, isSplit: true, &left, accepts)
    }

    private func runs() -> [Range<Int>] {
        var runs: [Range<Int>] = []
        for offset in open {
            if let last = runs.last, offset - last.upperBound < Self.reach {
                runs[runs.count - 1] = last.lowerBound..<offset + 1
            } else {
                runs.append(offset..<offset + 1)
            }
        }
        return runs
    }

    private func find(
        _ offsets: [Range<Int>], isSplit: Bool = false, _ left: inout Int, _ accepts: ([UInt8], Int) -> Bool
    ) -> [UInt8]? {
        var candidate = bytes
        var choices: [Choice] = []
        var count = 1
        for offset in offsets {
            let options = options(at: offset)
            guard let first = options.first else { return nil }
            candidate.replaceSubrange(offset, with: first)
            guard options.count > 1 else { continue }
            let choice = Choice(range: offset, options: options, isSplit: isSplit)
            let (product, isTooMany) = count.multipliedReportingOverflow(by: choice.count ?? .max)
            guard !isTooMany, product <= left else { return nil }
            count = product
            choices.append(choice)
        }
        left -= count
        return Self.firstAccepted(candidate, choices, accepts)
    }

    /// The possible values of a range: only one if more copies have it than any other. Certain bytes in between are taken from
    /// `bytes`, since a copy may not have them.
    private func options(at offset: Range<Int>) -> [[UInt8]] {
        var votes: [(value: [UInt8], count: Int)] = []
        for copy in copies {
            let value = offset.compactMap { isOpen[$0] ? copy[$0] : bytes[$0] }
            guard value.count == offset.count else { continue }
            if let known = votes.firstIndex(where: { $0.value == value }) {
                votes[known].count += 1
            } else {
                votes.append((value, 1))
            }
        }
        guard let most = votes.map(\.count).max() else { return offset.count == 1 ? (0...255).map { [$0] } : [] }
        let leading = votes.filter { $0.count == most }
        return leading.count == 1 ? [leading[0].value] : votes.map(\.value)
    }

    /// Tries all combinations, the last choice changing fastest.
    private static func firstAccepted(
        _ first: [UInt8], _ choices: [Choice], _ accepts: ([UInt8], Int) -> Bool
    ) -> [UInt8]? {
        var candidate = first
        let counts = choices.map { $0.count ?? .max }
        var taken = [Int](repeating: 0, count: choices.count)
        var changedFrom = 0
        while !accepts(candidate, changedFrom) {
            guard let turn = taken.indices.last(where: { taken[$0] + 1 < counts[$0] }) else { return nil }
            taken[turn] += 1
            for later in taken.indices where later > turn { taken[later] = 0 }
            for offset in taken.indices where offset >= turn {
                candidate.replaceSubrange(choices[offset].range, with: choices[offset].value(taken[offset]))
            }
            changedFrom = choices[turn].range.lowerBound
        }
        return candidate
    }
}
