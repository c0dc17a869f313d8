import Primitives
import Testing

@testable import NodeEngine

@Suite struct DetailsRepairTests {
    private var repair = DetailsRepair(EngineSettings(cluster: "test", clientAddresses: [:]))

    private mutating func round(haveAllDenied: Bool) {
        repair.suspect()
        let audit = repair.next(now: 0, mayFetch: true)
        let reference = DetailsReference(key: 7, length: 2000, checksum: 0)
        repair.audited(repair.round, lacking: [reference])
        let fetch = repair.next(now: 0, mayFetch: true)
        repair.fetched(repair.round, found: [], lost: [7], haveAllDenied: haveAllDenied)
        let sync = repair.next(now: 0, mayFetch: true)
        #expect([audit, fetch, sync] == [.audit, .fetch([reference]), .sync])
        repair.synced(now: 0)
    }

    @Test(arguments: [0, 1]) mutating func `a fetched copy counts only once it is synced`(stored: Int) {
        repair.suspect()
        _ = repair.next(now: 0, mayFetch: true)
        repair.audited(repair.round, lacking: [DetailsReference(key: 7, length: 2000, checksum: 0)])
        _ = repair.next(now: 0, mayFetch: true)
        repair.fetched(repair.round, found: [7], lost: [], haveAllDenied: false)
        repair.stored(repair.round, count: stored)
        let step = repair.next(now: 0, mayFetch: true)
        #expect(repair.absent == 1 && step == .sync)
        repair.synced(now: 0)
        #expect(repair.absent == 1 - stored && repair.isSettled == (stored == 1))
    }

    @Test mutating func `lost details may come back until a round has heard every peer`() {
        round(haveAllDenied: false)
        round(haveAllDenied: false)
        #expect(repair.isSettled && repair.lost == [7] && repair.mayRecoverLosses)
        round(haveAllDenied: true)
        #expect(repair.lost == [7] && !repair.mayRecoverLosses)
    }
}
