import BoardRules
public import Logging

/// A swift-log handler that writes to the log of the job whose handler is running. `jobboard logs` and the console show that log.
///
/// ```swift
/// LoggingSystem.bootstrap { MultiplexLogHandler([StreamLogHandler.standardError(label: $0), JobLogHandler(label: $0)]) }
/// ```
///
/// It never waits. It drops the lines from outside a handler, and those of a run that is replaying. A long line is cut, and
/// metadata becomes text.
public struct JobLogHandler: LogHandler {
    private let label: String
    /// The lowest level that is logged. Default: `info`.
    public var logLevel = Logger.Level.info
    /// Added to every line.
    public var metadata = Logger.Metadata()
    /// Adds metadata from the current task to every line.
    public var metadataProvider: Logger.MetadataProvider?

    /// - Parameter label: the name of the logger, which each line carries.
    public init(label: String, metadataProvider: Logger.MetadataProvider? = nil) {
        self.label = label
        self.metadataProvider = metadataProvider
    }

    /// One item of `metadata`.
    public subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    /// Adds a line to the log of the current job.
    public func log(event: LogEvent) {
        guard let run = StepStore.handling.get(), !run.isReplaying else { return }
        var fields = metadata
        for more in [metadataProvider?.get(), event.metadata] { fields.merge(more ?? [:]) { _, new in new } }
        let level: JobLogLine.Level =
            switch event.level {
            case .trace, .debug: .debug
            case .info, .notice: .info
            case .warning: .warning
            case .error, .critical: .error
            }
        let line = JobLogLine(level, "\(event.message)", logger: label, fields: fields.mapValues { "\($0)" })
        run.output.log(line, step: run.currentWork?.step)
    }
}
