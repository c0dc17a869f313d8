public import Jobboard

/// The details of a job, stored as JSON.
public struct Resize: Codable, Sendable {
    /// The picture's file name.
    public var file: String
    /// The thumbnail's width in pixels.
    public var width: Int
}

/// The result of a job, stored as JSON.
public struct Thumbnail: Codable, Sendable, Equatable {
    /// The thumbnail's file name.
    public var file: String
}

/// Posts a job for each width. While a job for the same picture and width is on the board, no second one is posted.
public func requestThumbnails(of file: String, widths: [Int], from client: JobboardClient) async throws -> [JobID] {
    var jobs: [JobID] = []
    for width in widths {
        let resize = Resize(file: file, width: width)
        jobs.append(try await client.post("resize", details: resize, key: "\(file)@\(width)", maxFailures: 5).job.id)
    }
    return jobs
}

/// Posts a job for a customer's order. If this process dies before it knows the answer, the next one gets the same job.
public func requestThumbnail(_ resize: Resize, for order: String, from client: JobboardClient) async throws -> JobID {
    let posted = try await client.withIdempotencyKey(order).post("resize", details: resize)
    return posted.job.id
}

/// Creates a worker that makes the thumbnails.
public func makeWorker(
    name: String, board: any JobBoard, clock: some Clock<Duration> = ContinuousClock()
) -> JobboardWorker {
    var configuration = JobboardWorker.Configuration()
    configuration.concurrency = 4
    let worker = JobboardWorker(
        board: board, name: name, configuration: configuration, middleware: [JobboardWorker.MetricsMiddleware()], clock: clock)
    worker.register("resize", Resize.self) { resize, context in
        // The fence is part of the name, so that a worker that has lost its claim can't overwrite the file of the next one.
        Thumbnail(file: "\(resize.file)-\(resize.width)-\(context.fence).png")
    }
    return worker
}
