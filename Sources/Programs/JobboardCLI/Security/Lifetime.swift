import ArgumentParser
import CommandSupport

/// The value of `--valid-for`. Other tools take a number of days here, so a bare number is not taken for seconds.
struct Lifetime: ExpressibleByArgument {
    private let duration: Duration
    let defaultValueDescription: String

    init(days: Int) {
        duration = .seconds(days * 86_400)
        defaultValueDescription = "\(days)d"
    }

    init?(argument: String) {
        guard let duration = Duration(argument: argument) else { return nil }
        self.duration = duration
        defaultValueDescription = argument
    }

    func checked() throws(CommandFailure) -> Duration {
        guard defaultValueDescription.contains(where: \.isLetter) else { throw .usage("--valid-for needs a unit, as in 365d") }
        guard duration >= .seconds(1) else { throw .usage("--valid-for must be at least 1s") }
        return duration
    }
}
