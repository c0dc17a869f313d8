import NIOConcurrencyHelpers
import NodeEngine

/// A state that was replaced. It is freed by the thread that calls `free`, even if other threads still refer to this object.
final class FormerState: Sendable {
    private let state: NIOLockedValueBox<AppliedState?>

    init(_ state: AppliedState) { self.state = NIOLockedValueBox(state) }

    func free() { state.withLockedValue { $0 = nil } }
}
