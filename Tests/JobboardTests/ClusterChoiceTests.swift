import Jobboard
import Testing
import WireFormat

struct ClusterChoiceTests {
    private static func history(_ voters: Int, mark: UInt64 = 7, began: UInt64 = 5000, generation: UInt64 = 0) -> ClusterHistory {
        ClusterHistory(
            cluster: "c", began: began, mark: mark, generation: generation, configuration: UInt64(voters), voters: voters)
    }

    private let one = history(1)
    private let three = history(3)
    private let restored = history(3, generation: 6 << 20)

    /// The answers of the addresses a, b, c and so on; nil for none.
    private func answers(_ histories: [ClusterHistory?]) -> [ClusterChoice.Answer] {
        zip("abcd", histories).compactMap { address, history in
            history.map { ClusterChoice.Answer(address: "\(address)", history: $0, hasLeader: false) }
        }
    }

    /// Whether a client uses the first node that answers in each round.
    private func uses(_ rounds: [ClusterHistory?]...) -> [Bool] {
        var choice = ClusterChoice(given: ["a", "b", "c", "d"])
        return rounds.map(answers).map { all in
            switch choice.meet(all[0]) {
            case .use: true
            case .refuse: false
            case .ask(let addresses): choice.decide(all[0], others: all.filter { addresses.contains($0.address) })
            }
        }
    }

    @Test func `the first choice is clear only if a majority agrees and few are silent`() {
        func isClear(_ histories: ClusterHistory?...) -> Bool {
            let all = answers(histories)
            return ClusterChoice(given: []).isClear(all[0], others: Array(all.dropFirst()), of: histories.count - 1)
        }
        #expect(isClear(three, three, nil))
        #expect(!isClear(three, nil))
        #expect(!isClear(three, three, nil, nil))
        #expect(!isClear(three, three, restored, nil))
        #expect(!isClear(one, nil))
    }

    @Test func `of two clusters the larger is chosen, or else the first`() {
        #expect(ClusterChoice.best(of: answers([one, Self.history(1, mark: 9)])) == one)
        #expect(ClusterChoice.best(of: answers([Self.history(1, mark: 9), three])) == three)
        #expect(ClusterChoice.best(of: answers([three, three, restored, restored])) == restored)
        #expect(ClusterChoice.best(of: answers([restored, three, three])) == three)
    }

    @Test func `a client stays with its cluster while that is down`() {
        let other = Self.history(1, mark: 9, began: 6000)
        #expect(uses([one, other], [nil, other], [one]) == [true, false, true])
    }

    @Test func `a client follows growth, but no emptied node and no old copy`() {
        #expect(uses([one], [three], [one], [Self.history(1, mark: 9, began: 6000)]) == [true, true, false, false])
    }

    @Test func `a client follows a restore once its cluster is gone, and never goes back`() {
        #expect(
            uses([three, three, three], [restored, three, three], [restored, three], [nil, three]) == [true, false, true, false])
    }

    @Test func `a restore with one voter is followed only if no node of the cluster answers`() {
        let small = Self.history(1, generation: 6 << 20)
        #expect(uses([three, three, three], [small, three], [small]) == [true, false, true])
    }

    @Test func `a cluster never loses its mark`() {
        let unmarked = Self.history(3, mark: 0, began: 0)
        #expect(uses([unmarked], [three], [unmarked]) == [true, true, false])
    }

    @Test func `a client does not follow a rehearsal that it has seen beside its cluster`() {
        let rehearsal = ClusterChoice.Answer(address: "d", history: restored, hasLeader: true)
        var choice = ClusterChoice(given: ["a", "b", "d"])
        let own = answers([three, three])
        let verdicts = [choice.decide(own[0], others: [own[1]]), choice.decide(rehearsal, others: own)]
        #expect(verdicts == [true, false] && choice.meet(rehearsal) == .refuse)
    }

    @Test func `a client follows a development node that was created again`() {
        #expect(uses([one], [Self.history(1, mark: 9, began: 6000)]) == [true, true])
    }

    @Test func `a history is read back from its text, and later fields are ignored`() {
        #expect(ClusterHistory("\(restored).more") == restored && ClusterHistory("1.2.3.4.5") == nil)
    }
}
