import ArgumentParser
import BoardRules
import WireFormat

/// A job's id, or `-` for the jobs on standard input.
enum JobArgument: ExpressibleByArgument, Equatable {
    case one(JobID)
    case piped

    init?(argument: String) {
        if argument == "-" {
            self = .piped
        } else if let id = JobID(spelled: argument) {
            self = .one(id)
        } else {
            return nil
        }
    }

    var id: JobID? {
        guard case .one(let id) = self else { return nil }
        return id
    }
}
