public import BoardRules

extension JobStep {
    /// The step's value, decoded from JSON. A step without one has `null`.
    /// - Throws: `invalid_argument` if the value doesn't match the type, or is a child's result that `isReferenced`.
    public func value<Value: Decodable>(as type: Value.Type) throws(JobboardError) -> Value {
        guard !isReferenced else {
            throw JobboardError(.invalidArgument, "the result of child '\(name)' is not in this answer; read the job's steps")
        }
        return try JSONCoding.decode(type, orNullFrom: value, what: "the value of step '\(name)'")
    }
}

extension Job {
    /// The result of one of the job's `steps`, decoded from JSON; nil unless that step is done.
    /// - Throws: as `JobStep.value(as:)`.
    public func result<Value: Decodable>(ofStep name: String, as type: Value.Type) throws(JobboardError) -> Value? {
        if let steps = workflow?.values.steps, let offset = steps.offset(of: name) {
            if steps[offset].state == .done { return try steps[offset].value(as: type) }
            guard steps[offset].kind == .value else { return nil }
        }
        guard let json = StepEnvelope(checkpoint ?? []).result(of: name) else { return nil }
        return try JSONCoding.decode(type, from: json, what: "the value of step '\(name)'")
    }
}
