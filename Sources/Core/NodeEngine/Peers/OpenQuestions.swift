/// Questions to peers or to a disk that await their answers, by the number that an answer repeats.
struct OpenQuestions<Question: Sendable>: Sendable {
    private let base: UInt64
    private var last: UInt64
    /// Walked only in the order of `numbers`.
    private var open: [UInt64: Question] = [:]

    /// `base`: random, so that no answer to an earlier process fits.
    init(after base: UInt64) {
        self.base = base
        last = base
    }

    var count: Int { open.count }
    var isEmpty: Bool { open.isEmpty }
    /// The oldest first.
    var numbers: [UInt64] { open.keys.sorted { $0 &- base < $1 &- base } }

    subscript(number: UInt64) -> Question? {
        get { open[number] }
        _modify { yield &open[number] }
    }

    mutating func newNumber() -> UInt64 {
        last &+= 1
        return last
    }

    mutating func take(_ number: UInt64) -> Question? { open.removeValue(forKey: number) }
}
