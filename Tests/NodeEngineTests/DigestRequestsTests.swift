import Consensus
import Testing

@testable import NodeEngine

@Suite struct DigestRequestsTests {
    private func client(_ request: UInt64) -> ClientReference { ClientReference(connection: 1, request: request) }

    private func ask(_ request: UInt64, _ digests: inout DigestRequests, now: UInt64) -> String {
        switch digests.ask(client(request), limit: 2, now: now) {
        case .compute: "compute"
        case .wait: "wait"
        case .refuse: "refuse"
        case .answer(let index, let digest): "\(digest) at \(index)"
        }
    }

    @Test func `requests share one digest, and the next is computed a second later at the earliest`() {
        var digests = DigestRequests()
        let first = [ask(1, &digests, now: 0), ask(2, &digests, now: 1), ask(3, &digests, now: 2)]
        #expect(first == ["compute", "wait", "refuse"])
        let answered = digests.computed(index: 7, digest: 42)
        #expect(answered == [client(1), client(2)])
        let later = [ask(4, &digests, now: 999), ask(5, &digests, now: 1000)]
        #expect(later == ["42 at 7", "compute"])
    }
}
