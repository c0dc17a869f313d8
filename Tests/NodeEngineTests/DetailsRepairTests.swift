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

    @Test mutating func `lost details may come back until a round has heard every peer`() {
        round(haveAllDenied: false)
        round(haveAllDenied: false)
        #expect(repair.isSettled && repair.lost == [7] && repair.mayRecoverLosses)
        round(haveAllDenied: true)
        #expect(repair.lost == [7] && !repair.mayRecoverLosses)
    }
}
