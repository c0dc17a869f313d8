import Testing

@testable import JobboardCLI

@Suite struct ExtendCommandTests {
    @Test func `who asks for a lease on the claim of a session is told that it has none`() {
        #expect(ExtendCommand.note(lease: .seconds(60), session: 7)?.hasSuffix("session 7, which owns it") == true)
        #expect(ExtendCommand.note(lease: nil, session: 7) == nil)
        #expect(ExtendCommand.note(lease: .seconds(60), session: nil) == nil)
    }
}
