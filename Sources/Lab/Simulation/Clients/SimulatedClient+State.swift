import BoardRules
import Consensus
import WireFormat

extension SimulatedClient {
    /// The jobs that a client remembers, to do something with them later.
    struct KnownJobs {
        /// Jobs that the client was told it owns.
        var held: [Operation.Claim] = []
        /// A claim that the client gave up or lost. Using it again must be refused.
        var stale: Operation.Claim?
        /// How the client consumed a job last. Consuming again must be answered in the same way.
        var consumed: (claim: Operation.Claim, followUp: NewJob?)?
        /// The last job that the client saw in the trash.
        var trashed: JobID?
    }

    /// The copies of the present request.
    struct RequestCopies {
        /// The number of the last copy. Answers to earlier requests are ignored.
        var number: UInt64 = 0
        var sentAt: UInt64 = 0
        var addressed = AddressedTerm()
        /// Copies that were not answered.
        var open = 0
    }

    /// The node that a client asks.
    struct AskedNode {
        var number: Int
        /// The term that the node said it leads; 0 for none.
        var term: UInt64 = 0
        /// The node that `term` is from.
        var greetedBy: Int?
    }

    /// Separate random streams for what only some runs do; nil in all others. So the rest of a run stays as it was.
    struct RareChoices {
        /// Chooses the names to claim by.
        var names: SplitMix64?
        /// The same for what concerns the whole board, and for keys and follow-up jobs.
        var board: SplitMix64?
        var flow: SimulatedFlow?
        var results: SimulatedResults?
        var workflows: SimulatedWorkflows?
        var chats: SimulatedChats?
        var exchanges: SimulatedExchanges?
    }
}
