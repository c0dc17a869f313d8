import ArgumentParser
import BoardRules

/// States with commas between them, as an argument.
struct StateList: ExpressibleByArgument {
    let states: [JobState]

    init?(argument: String) {
        let words = argument.split(separator: ",", omittingEmptySubsequences: false)
        states = words.compactMap { JobState(spelled: $0) }
        guard states.count == words.count else { return nil }
    }

    static var allValueStrings: [String] { JobState.allValueStrings }
}
