public import BoardRules
import NIOCore

/// The events of a watch: each exactly once, in order, also when the watch moves to another node.
///
/// If the reader falls behind, the watch stops reading from the node: no event is dropped, and memory use stays bounded. While no
/// node can be reached, the watch keeps trying. The sequence ends with an error if the events from the requested position on are
/// no longer kept (`compacted`), if the request is refused, or if the client is shut down (`closed`). If the task that reads is
/// cancelled, the sequence ends without an error.
///
/// A sequence can be iterated only once.
public struct JobEventSequence: AsyncSequence, Sendable {
    typealias Producer = NIOThrowingAsyncSequenceProducer<
        JobEvent, any Error, NIOAsyncSequenceProducerBackPressureStrategies.HighLowWatermark, WatchDemand
    >

    private let producer: Producer?
    private let stream: AsyncThrowingStream<JobEvent, any Error>?

    init(_ producer: Producer) {
        self.producer = producer
        stream = nil
    }

    /// Wraps a stream of events, for your own implementation of `NotifyingJobBoard`.
    public init(_ stream: AsyncThrowingStream<JobEvent, any Error>) {
        self.stream = stream
        producer = nil
    }

    /// The iterator. Call this only once.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(cluster: producer?.makeAsyncIterator(), stream: stream?.makeAsyncIterator())
    }

    /// Reads the events one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        /// Exactly one of `cluster` and `stream` is set.
        let cluster: Producer.AsyncIterator?
        let stream: AsyncThrowingStream<JobEvent, any Error>.Iterator?

        /// Waits for the next event; nil if the task is cancelled.
        /// - Throws: the error that ended the watch.
        public mutating func next(isolation: isolated (any Actor)? = #isolation) async throws(JobboardError) -> JobEvent? {
            // Safe, though the compiler can't tell: `next` is mutating, so only one task at a time uses the iterators.
            do {
                if let cluster = self.cluster {
                    nonisolated(unsafe) let events = cluster
                    return try await events.next()
                }
                nonisolated(unsafe) var events = stream
                return try await events?.next()
            } catch let error as JobboardError {
                throw error
            } catch {
                // Only the cancellation of the reading task gets here.
                return nil
            }
        }
    }
}
