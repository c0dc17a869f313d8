import CommandSupport
import Simulation
import WireFormat

/// Reads history files, which hold one operation per line.
enum HistoryFile {
    /// - Parameter path: "-" for standard input.
    /// - Throws: an error that names the invalid line and the reason.
    static func read(_ path: String) async throws -> [Simulation.Operation] {
        var lines = try LineFile(path)
        var history: [Simulation.Operation] = []
        var number = 0
        while let line = try await lines.next() {
            number += 1
            guard !line.isEmpty else { continue }
            do {
                history.append(try HistoryText.read(line))
            } catch {
                throw CommandFailure.usage("\(path), line \(number): \(error)")
            }
        }
        return history
    }
}
