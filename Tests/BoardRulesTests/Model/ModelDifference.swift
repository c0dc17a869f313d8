/// The first thing in which a machine differs from the model.
struct ModelDifference: Error, CustomStringConvertible {
    var description: String

    /// Cheaper than `#require`, which matters in loops over all jobs.
    static func check<Value: Equatable>(_ what: @autoclosure () -> String, _ machine: Value, _ model: Value) throws {
        if machine != model { throw ModelDifference(description: "\(what()): the machine has \(machine), the model \(model)") }
    }
}
