import BoardRules
import Jobboard
import WireFormat

/// The JSON lines by which the command of a batch gives single jobs a result or an error.
enum OutcomeLines {
    private typealias Failure = JobboardWorker.BatchFailure

    /// The outcomes of these jobs. One that has no line succeeds without a result.
    /// - Throws: if any line is wrong, since it may have been meant to fail any job.
    static func read(_ text: [UInt8], for jobs: [JobID]) throws(JobboardWorker.BatchFailure) -> [JobboardWorker.BatchOutcome] {
        let known = Set(jobs)
        var outcomes: [JobID: JobboardWorker.BatchOutcome] = [:]
        for (offset, line) in text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false).enumerated()
        where !line.allSatisfy(" \t\r".utf8.contains) {
            do throws(Failure) {
                let (job, outcome) = try read(line: Array(line))
                guard known.contains(job) else { throw Failure("job \(job) is not in the batch") }
                guard outcomes.updateValue(outcome, forKey: job) == nil else { throw Failure("job \(job) has an earlier line") }
            } catch {
                throw Failure("line \(offset + 1) of \(RunFolder.outcomesVariable): \(error)")
            }
        }
        return jobs.map { outcomes[$0] ?? .success(nil) }
    }

    /// A null counts as a missing key, as `jq` gives it for one.
    private static func read(line: [UInt8]) throws(Failure) -> (JobID, JobboardWorker.BatchOutcome) {
        guard let members = (try? JSONReader.read(line, deepest: JSONSyntax.maxEnclosingDepth, opaque: ["result"]))?.members
        else { throw Failure("this is not one JSON object") }
        var values: [String: JSONValue] = [:]
        for member in members {
            guard ["uuid", "result", "error"].contains(member.name), values.updateValue(member.value, forKey: member.name) == nil
            else { throw Failure(#"the keys can only be "uuid", "result" and "error", each once"#) }
        }
        guard let job = values["uuid"]?.string.flatMap({ JobID(spelled: $0) }) else {
            throw Failure(#""uuid" must be a job's uuid"#)
        }
        let json: [UInt8]? = values["result"].map { Array(line[$0.range]) }
        let result: [UInt8]? = json?.elementsEqual("null".utf8) == false ? json : nil
        guard let error = values["error"], !error.isNull else { return (job, .success(result)) }
        guard let text = error.string, !text.isEmpty else { throw Failure(#""error" must be a text that is not empty"#) }
        guard result == nil else { throw Failure(#"a job can't have both "result" and "error""#) }
        return (job, .failure(Failure(text)))
    }
}
