#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif
public import BoardRules

/// All uses of Foundation's JSON coders, so that no other file imports Foundation.
enum JSONCoding {
    static func encode(_ value: some Encodable, what: String) throws(JobboardError) -> [UInt8] {
        do {
            return Array(try JSONEncoder().encode(value))
        } catch {
            throw JobboardError(.invalidArgument, "can't encode \(what) as JSON: \(error)", underlying: error)
        }
    }

    static func decode<Value: Decodable>(_ type: Value.Type, from json: [UInt8], what: String) throws(JobboardError) -> Value {
        do {
            return try JSONDecoder().decode(type, from: Data(json))
        } catch {
            throw JobboardError(.invalidArgument, "can't decode \(what) as \(type): \(error)", underlying: error)
        }
    }

    /// For steps and signals, where no value is the same as `null`.
    static func decode<Value: Decodable>(
        _ type: Value.Type, orNullFrom json: [UInt8], what: String
    ) throws(JobboardError) -> Value {
        try decode(type, from: json.isEmpty ? Array("null".utf8) : json, what: what)
    }
}

extension Job {
    /// The job's details, decoded from JSON.
    /// - Throws: `invalid_argument` if the job has no details or they don't match the type; `underlying` is then the
    ///   `DecodingError`.
    public func details<Details: Decodable>(as type: Details.Type) throws(JobboardError) -> Details {
        try JSONCoding.decode(type, from: details, what: "the details of job \(id)")
    }

    /// The result that the worker left when it consumed the job, decoded from JSON; nil if it left none.
    /// - Throws: `invalid_argument` if the result doesn't match the type; `underlying` is then the `DecodingError`.
    public func result<Result: Decodable>(as type: Result.Type) throws(JobboardError) -> Result? {
        guard let result else { return nil }
        return try JSONCoding.decode(type, from: result, what: "the result of job \(id)")
    }

    /// The checkpoint that an owner last stored, decoded from JSON; nil if there is none.
    /// - Throws: `invalid_argument` if the checkpoint doesn't match the type; `underlying` is then the `DecodingError`.
    public func checkpoint<Checkpoint: Decodable>(as type: Checkpoint.Type) throws(JobboardError) -> Checkpoint? {
        guard let checkpoint else { return nil }
        return try JSONCoding.decode(type, from: checkpoint, what: "the checkpoint of job \(id)")
    }
}
