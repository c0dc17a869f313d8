import BoardRules
import EventLog
import NodeEngine
import NodeStorage

extension FuzzTarget {
    /// A file of the event journal, unchanged.
    static let journal = FuzzTarget("journal") { bytes in JournalReading.check([(JournalMaker.fileName, bytes)]) }

    /// Corrects the digests of its header and its blocks.
    static let journalSealed = FuzzTarget("journal-sealed") { bytes in
        JournalReading.check([(JournalMaker.fileName, JournalMaker.sealed(file: bytes))])
    }

    /// The index of a complete file, with corrected digests.
    static let journalIndex = FuzzTarget("journal-index", maximumBytes: 3 * 4096) { bytes in
        JournalReading.check(JournalMaker.files + [(JournalMaker.indexName, JournalMaker.sealed(index: bytes))])
    }

    /// The content of a block of finished jobs. Their files and indexes are those of the event journal.
    static let finished = FuzzTarget("finished") { FinishedReading.check($0) }

    /// A peer's message about large details.
    static let detailsMessage = FuzzTarget("details-message") { bytes in
        guard let message = bytes.withUnsafeBytes({ try? DetailsMessage.decode($0) }) else { return }
        hold(message.bytes.withUnsafeBytes { try? DetailsMessage.decode($0) } == message, "\(message) changes in a round trip")
    }

    /// A peer's message about the archive. A node's files must answer any question.
    static let archive = FuzzTarget("archive") { bytes in
        guard let message = bytes.withUnsafeBytes({ try? ArchiveMessage.decode($0) }) else { return }
        let again = message.bytes.withUnsafeBytes { try? ArchiveMessage.decode($0) }
        hold(again == message, "\(message) changes in a round trip")
        if case .question(_, let question) = message { _ = FinishedReading.store(with: FinishedReading.sample).answer(question) }
    }
}
