import BoardRules

extension Outcome {
    var refusal: JobboardError? { if case .refused(let error) = self { error } else { nil } }
}
