public import BoardRules
public import Jobboard

/// How urgent a job is.
@available(*, deprecated, renamed: "JobPriority")
public typealias Priority = JobPriority

/// A time on the cluster's clock.
@available(*, deprecated, renamed: "JobTimestamp")
public typealias Timestamp = JobTimestamp

/// A reference to the logbook of a job.
@available(*, deprecated, renamed: "JobBook")
public typealias Book = JobBook

/// An event in the history of a job.
@available(*, deprecated, renamed: "JobEvent")
public typealias Event = JobEvent

/// A kind of event.
@available(*, deprecated, renamed: "JobEvent.Kind")
public typealias EventKind = JobEvent.Kind

/// The events of a watch.
@available(*, deprecated, renamed: "JobEventSequence")
public typealias EventSequence = JobEventSequence
