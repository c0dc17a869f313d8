import ArgumentParser
import BoardRules
import CommandSupport
import WireFormat

/// How long a job holds its key, as an argument: `claimed`, `ended`, a duration or a time.
enum KeyHolding: ExpressibleByArgument {
    case until(KeyEnd)
    case lasting(Duration)

    init?(argument: String) {
        if let end = KeyEnd(text: argument) {
            self = .until(end)
        } else if let length = Duration(argument: argument) {
            self = .lasting(length)
        } else {
            return nil
        }
    }
}
