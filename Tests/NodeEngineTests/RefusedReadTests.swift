import BoardRules
import Testing
import WireFormat

@testable import NodeEngine

@Suite struct RefusedReadTests {
    /// The code with which a node without jobs refuses the request; nil if it does not.
    private func refusal(of request: Request) throws -> JobboardError.Code? {
        var node = try LoneEngine()
        let input = node.request(1, request)
        try node.turn([input])
        let reply = node.takeReplies().first { $0.client == input.client }
        guard case .failed(let error)? = reply?.response else { return nil }
        return error.code
    }

    @Test func `an unknown job can't be read or waited for`() throws {
        let id = JobID(high: 1, low: 1)
        let requests: [Request] = [
            .read(.job(board: "default", id), fresh: true),
            .read(.owner(board: "default", id), fresh: true),
            .waitForEnd(board: "default", job: id, milliseconds: 1000),
        ]
        for request in requests {
            let code = try refusal(of: request)
            #expect(code == .notFound)
        }
    }

    @Test func `a watch can't begin in the future`() throws {
        let code = try refusal(of: .watch(board: nil, after: JobEvent.Cursor(after: 1000)))
        #expect(code == .invalidArgument)
    }
}
