import BoardRules
import Consensus
import Testing

@testable import NodeEngine

@Suite struct RoomTests {
    private let post = Command.post(board: "b", jobs: [NewJob(name: "n")]).facts
    private let claim = Command.claimNext(ClaimNext(board: "b", who: "w")).facts

    @Test func `posts are refused when the disks are short of space, and all commands when the reserve is used up`() {
        var room = Room()
        #expect(room.diskRefusal(of: post, own: .ample) == nil)
        room.disk = .reserve
        #expect(room.diskRefusal(of: post, own: .reserve)?.code == .readOnly)
        #expect(room.diskRefusal(of: claim, own: .reserve) == nil)
        room.disk = .exhausted
        #expect(room.diskRefusal(of: claim, own: .exhausted)?.message.hasPrefix("the leader's disk") == true)
        #expect(room.diskRefusal(of: claim, own: .ample)?.message.hasPrefix("too many nodes are down") == true)
    }

    @Test func `operators are told once when a leader begins to refuse posts, and once when it stops`() {
        var room = Room()
        room.disk = .reserve
        let notices = [false, true, true, false].map { room.readOnlyNotice(leads: $0) }
        #expect(notices == [nil, .readOnly(true, cluster: .reserve), nil, .readOnly(false, cluster: .reserve)])
    }
}
