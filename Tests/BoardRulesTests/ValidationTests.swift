import BoardState
import Primitives
import Testing

@Suite struct ValidationTests {
    static let validator = CommandValidator(format: .newest)

    static func code(_ command: Command) -> JobboardError.Code? { validator.validate(command)?.code }
    static func post(_ change: (inout NewJob) -> Void) -> JobboardError.Code? {
        code(.post(board: "b", jobs: [newJob(1, "n", change)]))
    }
    static func text(_ count: Int) -> String { String(repeating: "x", count: count) }
    static func json(_ count: Int) -> [UInt8] { Array(("\"" + text(count - 2) + "\"").utf8) }

    @Test func `names have their lengths, in bytes`() {
        #expect(Self.post { $0.name = Self.text(255) } == nil)
        #expect(Self.post { $0.name = Self.text(256) } == .invalidArgument)
        #expect(Self.post { $0.name = String(repeating: "é", count: 128) } == .invalidArgument)
        #expect(Self.post { $0.name = "" } == .invalidArgument)
        #expect(Self.post { $0.key = "" } == .invalidArgument)
        #expect(Self.post { $0.key = Self.text(256) } == .invalidArgument)
        #expect(Self.post { $0.book = JobBook(uuid: jobID(1), name: Self.text(256)) } == .invalidArgument)
        for who in ["", Self.text(256)] {
            #expect(Self.code(.claim(job: jobID(1), who: who, leaseMilliseconds: nil)) == .invalidArgument)
            for command in HeldTests.held(who: who) { #expect(Self.code(command) == .invalidArgument) }
        }
        #expect(Self.code(.claim(job: jobID(1), who: Self.text(255), leaseMilliseconds: nil)) == nil)
    }

    @Test(arguments: ["a\u{0}b", "\n", "a\u{1B}[31m", "\u{7F}", "\u{80}", "x\u{9F}"])
    func `names, keys and who have no control characters`(text: String) {
        #expect(Self.post { $0.name = text } == .invalidArgument)
        #expect(Self.post { $0.key = text } == .invalidArgument)
        #expect(Self.post { $0.book = JobBook(uuid: jobID(1), name: text) } == .invalidArgument)
        #expect(Self.code(.claim(job: jobID(1), who: text, leaseMilliseconds: nil)) == .invalidArgument)
        #expect(Self.code(.claimNext(ClaimNext(board: "b", who: "w", name: text))) == .invalidArgument)
        for command in HeldTests.held(who: text) { #expect(Self.code(command) == .invalidArgument) }
    }

    @Test(arguments: ["\u{0}", "\u{1F}", "\u{7F}", "\u{80}", "\u{9F}"])
    func `a control character is found wherever in a name it is`(control: String) {
        for before in 0...24 {
            for after in [0, 7, 8] {
                let text = String(repeating: "x", count: before) + control + String(repeating: "~", count: after)
                #expect(Self.post { $0.name = text } == .invalidArgument)
                #expect(Self.post { $0.name = "é" + text } == .invalidArgument)
            }
        }
    }

    @Test(arguments: [" ", "\u{A0}", "é", "\u{C2}", "日本", "a b", "0123456 ~~~~~~~ 日本", " !\"}~ ~}!\" €"])
    func `other characters of any script are fine in a name`(text: String) {
        #expect(Self.post { $0.name = text } == nil)
    }

    @Test(arguments: ["", "a b", "ä", "a/b", "\u{0}", String(repeating: "x", count: 129), "#1"], DataFormat.all)
    func `a board's name is plain`(name: String, format: DataFormat) {
        #expect(Self.codes(ofBoard: name, in: format) == [.invalidArgument, .invalidArgument])
    }

    @Test(arguments: [".a", "..", "_a", "-a"]) func `only in format 1 it must begin with a letter or digit`(name: String) {
        #expect(Self.codes(ofBoard: name, in: .one) == [.invalidArgument, .invalidArgument])
        #expect(Self.codes(ofBoard: name, in: .newest) == [nil, nil])
    }

    private static func codes(ofBoard name: String, in format: DataFormat) -> [JobboardError.Code?] {
        let commands: [Command] = [.post(board: name, jobs: [newJob(1)]), .claimNext(ClaimNext(board: name, who: "w"))]
        return commands.map { CommandValidator(format: format).validate($0)?.code }
    }

    @Test func `a board's name may have letters, digits, dots, dashes and underscores`() {
        #expect(Self.code(.post(board: "aZ09.-_" + Self.text(121), jobs: [newJob(1)])) == nil)
    }

    @Test func `the name of the board that was used last passes only with the same bytes`() {
        var board = BoardFixture()
        _ = board.run(.post(board: "K", jobs: [newJob(1)]))
        let codes = ["K", "\u{212A}", ""].map { board.machine.validator.validate(.post(board: $0, jobs: [newJob(2)]))?.code }
        #expect(codes == [nil, .invalidArgument, .invalidArgument])
    }

    @Test func `a scheduled job has no delay`() {
        let changes: [(inout NewJob) -> Void] = [
            { _ in }, { $0.delay = .zero }, { $0.notBefore = JobTimestamp(milliseconds: 5) },
        ]
        let schedules = changes.map { Schedule("s", .every(.seconds(1)), job: newJob(1, "n", $0)) }
        #expect(schedules.map { Self.code(.flow(board: "b", .setSchedule($0))) } == [nil, .invalidArgument, .invalidArgument])
    }

    @Test func `details and results are JSON of at most 1 MiB`() {
        #expect(Self.post { $0.details = Self.json(1 << 20) } == nil)
        #expect(Self.post { $0.details = Self.json(1 << 20 + 1) } == .tooLarge)
        #expect(Self.post { $0.details = Array("{".utf8) } == .invalidArgument)
        let credential = ClaimCredential(job: jobID(1), who: "w")
        #expect(Self.code(.consume(credential, result: Self.json(1 << 20 + 1), followUps: [])) == .tooLarge)
        #expect(Self.code(.consume(credential, result: [0xff], followUps: [])) == .invalidArgument)
        #expect(Self.code(.consume(credential, result: [], followUps: [])) == nil)
    }

    @Test func `a post has 1 to 4096 jobs and at most 4 MiB`() {
        #expect(Self.code(.post(board: "b", jobs: [])) == .invalidArgument)
        #expect(Self.code(.post(board: "b", jobs: (1...4096).map { newJob($0) })) == nil)
        #expect(Self.code(.post(board: "b", jobs: (1...4097).map { newJob($0) })) == .tooLarge)
        let big = (1...17).map { number in newJob(number) { $0.details = Self.json(256 << 10) } }
        #expect(Self.code(.post(board: "b", jobs: Array(big[..<15]))) == nil)
        #expect(Self.code(.post(board: "b", jobs: big)) == .tooLarge)
        #expect(Self.code(.consume(ClaimCredential(job: jobID(1), who: "w"), result: nil, followUps: big)) == .tooLarge)
    }

    @Test(arguments: [[""], ["a b"], ["ä"], ["a,b"], ["a", "a"], [String(repeating: "x", count: 65)], (1...9).map(String.init)])
    func `a job has at most 8 different plain tags`(tags: [String]) {
        #expect(Self.post { $0.tags = tags } == .invalidArgument)
        var changes = JobChanges()
        changes.tags = tags
        #expect(Self.code(.set(board: "b", job: jobID(1), changes)) == .invalidArgument)
        #expect(Self.post { $0.tags = ["aZ09.-_:=/", Self.text(64)] + (1...6).map(String.init) } == nil)
    }

    @Test func `texts for people, progress and changes have their limits`() {
        let credential = ClaimCredential(job: jobID(1), who: "w")
        #expect(Self.code(.trash(credential, reason: Self.text(16_385))) == .tooLarge)
        #expect(Self.code(.release(board: "b", job: jobID(1), reason: Self.text(16_385), toTrash: false)) == .tooLarge)
        #expect(Self.code(.release(board: "b", job: jobID(1), reason: "", toTrash: false)) == .invalidArgument)
        #expect(Self.code(.extend(credential, leaseMilliseconds: nil, progress: Self.json(1024))) == nil)
        #expect(Self.code(.extend(credential, leaseMilliseconds: nil, progress: Self.json(1025))) == .tooLarge)
        #expect(Self.code(.extend(credential, leaseMilliseconds: nil, progress: Array("{".utf8))) == .invalidArgument)
        #expect(Self.code(.set(board: "b", job: jobID(1), JobChanges())) == .invalidArgument)
        #expect(Self.post { $0.traceparent = "a\nb" } == .invalidArgument)
    }

    @Test func `of two ways to say the same, a request has one`() {
        let moment = JobTimestamp(milliseconds: 5)
        let jobs: [(inout NewJob) -> Void] = [
            {
                $0.notBefore = moment
                $0.delay = .seconds(1)
            },
            {
                $0.key = "k"
                $0.keyUntil = .time(moment)
                $0.keyLasts = .seconds(1)
            },
            {
                $0.key = "k"
                $0.keyUntil = .claimed
                $0.keyLasts = .seconds(1)
            },
        ]
        for change in jobs {
            #expect(Self.post(change) == .invalidArgument)
            let credential = ClaimCredential(job: jobID(1), who: "w")
            #expect(Self.code(.consume(credential, result: nil, followUps: [newJob(2, "n", change)])) == .invalidArgument)
        }
        #expect(Self.code(.pause(PauseRequest(board: "b", flow: .claims, until: moment, milliseconds: 5))) == .invalidArgument)
        #expect(Self.code(.pause(PauseRequest(board: "b", flow: .claims, until: moment))) == nil)
    }

    @Test func `what would have no effect is refused`() {
        #expect(
            Self.post {
                $0.key = "k"
                $0.keyLasts = .zero
            } == .invalidArgument)
        #expect(Self.code(.pause(PauseRequest(board: "b", flow: .claims, milliseconds: 0))) == .invalidArgument)
        var settings = BoardSettings()
        settings.firstBackoff = .seconds(2)
        settings.longestBackoff = .seconds(1)
        #expect(Self.code(.configure(board: "b", settings, resets: false)) == .invalidArgument)
        settings.longestBackoff = .seconds(2)
        #expect(Self.code(.configure(board: "b", settings, resets: false)) == nil)
    }

    @Test(arguments: [0, -1]) func `a limit of failures below 1 is refused for what it is`(limit: Int) {
        let error = Self.validator.validate(.post(board: "b", jobs: [newJob(1) { $0.maxFailures = limit }]))
        #expect(error?.message == "max_failures must be at least 1; leave it out for no limit")
    }

    @Test func `numbers have their ranges`() {
        for (count, good) in [(0, false), (1, true), (1024, true), (1025, false)] as [(UInt32, Bool)] {
            #expect((Self.code(.claimNext(ClaimNext(board: "b", who: "w", count: count))) == nil) == good)
        }
        for (lease, good) in [(99, false), (100, true), (604_800_000, true), (604_800_001, false)] as [(UInt32, Bool)] {
            #expect((Self.code(.claim(job: jobID(1), who: "w", leaseMilliseconds: lease)) == nil) == good)
            #expect((Self.code(.claimNext(ClaimNext(board: "b", who: "w", leaseMilliseconds: lease))) == nil) == good)
            #expect((Self.code(.extend(ClaimCredential(job: jobID(1), who: "w"), leaseMilliseconds: lease)) == nil) == good)
            #expect((Self.post { $0.leaseMilliseconds = lease } == nil) == good)
        }
        for (ttl, good) in [(999, false), (1000, true), (3_600_000, true), (3_600_001, false)] as [(UInt32, Bool)] {
            #expect((Self.code(.openSession(sessionKey(1), ttlMilliseconds: ttl)) == nil) == good)
        }
        #expect(Self.post { $0.delayMilliseconds = .max } == .invalidArgument)
        #expect(Self.post { $0.expiresAfterMilliseconds = .max } == .invalidArgument)
        #expect(Self.post { $0.expiresAfterMilliseconds = 0 } == .invalidArgument)
        #expect(Self.post { $0.maxFailures = 0 } == .invalidArgument)
        #expect(Self.post { $0.notBefore = JobTimestamp(milliseconds: -1) } == .invalidArgument)
        #expect(Self.post { $0.notBefore = JobTimestamp(milliseconds: .max) } == .invalidArgument)
        let credential = ClaimCredential(job: jobID(1), who: "w")
        #expect(Self.code(.abandon(credential, delayMilliseconds: .max, failure: nil)) == .invalidArgument)
        #expect(Self.code(.abandon(credential, delayMilliseconds: 0, failure: Self.text(16_384))) == nil)
        #expect(Self.code(.abandon(credential, delayMilliseconds: 0, failure: Self.text(16_385))) == .tooLarge)
    }
}
