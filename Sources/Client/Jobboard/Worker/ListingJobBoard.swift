/// A board whose jobs a worker can check its code against.
package protocol ListingJobBoard: ReadableJobBoard {
    func unfinishedJobs(on board: String) -> JobSequence
}

extension JobboardClient: ListingJobBoard {
    package func unfinishedJobs(on board: String) -> JobSequence { jobs(board: board) }
}
