/// The accounted size of the parts of a state, in bytes. It is the same on every node, and at least the size in a snapshot.
///
/// The sizes approximate the memory that the parts take, including indexes. A snapshot contains the total of its state, and a
/// node refuses to load more than that.
package enum StateCost {
    /// A job without its texts.
    package static let job = 384
    /// The fields that most jobs leave empty, without their texts.
    package static let rareFields = 224
    /// About what a job without such fields gains in the trash, where it has a reason.
    package static let trashing = rareFields + 32
    /// A job's extras without their texts.
    static let extras = 256
    /// Each job that it waits for.
    static let dependency = 64
    /// A parent of a job, with its entries in the indexes.
    static let parent = 128
    /// A job's number in its group, with its entry in the index.
    static let part = 32
    /// A job's workflow without its parts.
    static let workflow = 320
    /// A step or a signal without its texts.
    package static let step = 96
    /// An entry of a job's output without its texts.
    package static let outputEntry = 32
    /// What is kept about a job's output beside its entries.
    package static let output = 384
    /// A request to a job without its texts, with its entries in the indexes.
    package static let request = 320
    /// The count of a group's parts, without its name.
    package static let batch = 256
    /// What is kept of a purged job.
    package static let tombstone = 192
    /// A board's record of its deleted jobs, without the tombstones.
    package static let deletions = 384
    /// A plan of the archive, and each of its limits and ranges.
    package static let archivePlan = 32
    /// A group without its name.
    package static let group = 512
    /// A pattern with its policy.
    package static let groupRule = 512
    /// A shared limit, with the latest claims of three rates.
    package static let sharedLimit = 64 << 10
    /// The most that a job can inherit: eight tags and the name of a group.
    static let inheritance = 768
    /// A schedule without its texts.
    static let schedule = 768
    /// Work that a board has left for later blocks.
    package static let deferredWork = 32
    package static let session = 320
    package static let owningSession = 384
    /// A claim that such a session owns, besides its job.
    package static let ownedClaim = 16
    /// An entity without its texts.
    package static let entity = 192
    package static let board = 1024
    /// What was set for a board, without its pauses.
    package static let policy = 512
    /// A pause without its texts.
    static let pause = 192
    /// A key that is held until a certain time, without its text.
    package static let timedKey = 224
    /// A bulk operation without its texts.
    static let bulkOperation = 512
    /// An outcome that a session keeps, with its first job.
    package static let retained = 96
    /// Each further posted job of the outcome.
    package static let retainedJob = 40
    /// Each further claimed job of the outcome.
    package static let retainedClaim = 48
    /// An idempotency key, with its outcome and the first job of that.
    package static let idempotencyKey = 128
    /// The fixed part of every state.
    package static let empty = 4096
}
