import BoardState
import DiskSimulation
import Primitives
import Testing
import WireFormat

@testable import NodeEngine

/// What a new node keeps out of a log that 0.6.0 may have to read.
struct OlderRuleTests {
    private static let accept = Command.workflow(
        .signal(board: "default", to: .job(StoringNode.id(1)), name: JobStep.acceptedPrefix, value: []))

    private static func post(_ conflict: KeyConflict?) -> Command {
        var job = StoringNode.job(1)
        job.key = "k"
        job.chosenConflict = conflict
        return .post(board: "default", jobs: [job])
    }

    @Test(arguments: [DataFormat.six, .seven]) func `an explicit same and an accept wait for format 7`(format: DataFormat) throws
    {
        let node = try LoneEngine(on: SimulatedDisk(), { $0.newestFormat = format })
        var single = Self.accept
        var exchange = Command.exchange([Self.post(.same), Self.accept])
        let refusal = node.engine.fitToFormat(&single)
        #expect(refusal?.code == (format == .six ? .unsupported : nil) && node.engine.fitToFormat(&exchange) == nil)
        #expect(exchange == .exchange([Self.post(format == .six ? nil : .same), refusal.map(Command.refusing) ?? Self.accept]))
    }

    @Test func `an explicit same survives the log, and makes no difference to an idempotency key`() throws {
        let call = SessionCommand(session: 1, sequence: 1, acknowledgedBelow: 0, command: Self.post(.same))
        #expect(try CommandCodec.encode([call]).withUnsafeBytes { try CommandCodec.decode($0, count: 1) } == [call])
        #expect(IdempotencyKey("k", for: Self.post(.same))?.content == IdempotencyKey("k", for: Self.post(nil))?.content)
    }
}
