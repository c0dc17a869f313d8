import Consensus
import Testing

@testable import NodeEngine

@Suite struct DiagnosisTests {
    private static let ids = (1...3).map { NodeID($0) }

    /// The symptoms of three nodes, of which the first leads.
    private func symptoms(_ change: (inout [HealthReport]) -> Void) -> [Sickness?] {
        var reports = Self.ids.map { id in
            var report = HealthReport(term: 1)
            report.isLeader = id == Self.ids[0]
            report.diskDelay = 1
            report.links = Self.ids.filter { $0 != id }.map(HealthReport.Link.init)
            return report
        }
        change(&reports)
        let diagnosis = Diagnosis(
            configuration: Configuration(voters: Self.ids),
            reports: Dictionary(uniqueKeysWithValues: zip(Self.ids, reports)),
            leader: Self.ids[0], electionTimeout: 500)
        return Self.ids.map(diagnosis.symptom)
    }

    private func changeLinks(of node: Int?, in reports: inout [HealthReport], _ change: (inout HealthReport.Link) -> Void) {
        for from in reports.indices {
            for link in 0..<2 where node.map({ from == $0 || reports[from].links[link].node == Self.ids[$0] }) ?? true {
                change(&reports[from].links[link])
            }
        }
    }

    @Test func `a disk is slow only beside quicker ones`() {
        #expect(symptoms { $0[0].diskDelay = 400 } == [.slowDisk, nil, nil])
        #expect(symptoms { $0[0].diskDelay = 90 } == [nil, nil, nil])
        #expect(
            symptoms {
                $0[0].diskDelay = 800
                $0[1].diskDelay = 400
                $0[2].diskDelay = 400
            } == [nil, nil, nil])
        #expect(
            symptoms {
                $0[1].diskDelay = 16_000
                $0[2].diskDelay = 16_000
            } == [nil, .hungDisk, .hungDisk])
        #expect(
            symptoms {
                $0[0].diskDelay = 6000
                $0[1].diskDelay = 3000
                $0[2].diskDelay = 3000
            } == [nil, nil, nil])
    }

    @Test func `a leader is not sick for doing more than the others`() {
        #expect(
            symptoms {
                $0[0].diskDelay = 400
                $0[0].loopLag = 200
            } == [nil, nil, nil])
        #expect(
            symptoms {
                $0[0].diskDelay = 400
                $0[0].isBusy = true
            } == [nil, nil, nil])
        #expect(
            symptoms {
                $0[0].diskDelay = 400
                $0[0].isBusy = true
                $0[0].hasSyncedCommit = false
            } == [.slowDisk, nil, nil])
        for isBusy in [false, true] {
            let found = symptoms { reports in
                changeLinks(of: 0, in: &reports) { $0.queueDelay = 80 }
                reports[0].isBusy = isBusy
            }
            #expect(found == [isBusy ? nil : .slowLink, nil, nil])
        }
    }

    @Test(arguments: [2, nil]) func `loss counts against a node only if the others have none`(node: Int?) {
        let found = symptoms {
            changeLinks(of: node, in: &$0) {
                $0.recentLosses = 6
                $0.losses = 12
            }
        }
        #expect(found == [nil, nil, node == nil ? nil : .lossyLink])
    }

    @Test func `a queue that follows the leadership to another node is no verdict`() {
        var verdicts = Verdicts()
        for now in stride(from: 0, through: 2000 as UInt64, by: 100) {
            verdicts.note(.slowLink, of: Self.ids[0], now: now, timeout: 500)
            #expect((verdicts[Self.ids[0]] != nil) == (now >= 1500))
        }
        for now in stride(from: 2000, to: 9000 as UInt64, by: 100) {
            verdicts.note(.slowLink, of: Self.ids[1], now: now, timeout: 500)
        }
        #expect(verdicts[Self.ids[1]] == nil)
    }
}
