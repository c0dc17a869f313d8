import Consensus
import DiskSimulation
import EventLog
import Testing

/// Details files on a disk that loses power, fails or is full.
@Suite struct DetailsFaultTests {
    /// Every kind of change: appends, closings, a compaction, removals, and a start that finds an open file.
    private struct Run {
        static let keys: [UInt32: [UInt64]] = [1: [1, 2, 3, 4, 5, 6], 2: [7, 8], 3: [3], 5: [10]]

        let disk = SimulatedDisk()
        /// The files that must survive a crash now, and those that may.
        var certain: Set<UInt32> = []
        var possible: Set<UInt32> = []

        /// Returns false if the run ends before that call.
        mutating func losePower(at call: Int) throws -> Bool {
            disk.callsUntilPowerLoss = call
            do { try live() } catch { try #require(error.code == .disk) }
            return disk.callsUntilPowerLoss == 0
        }

        private mutating func live() throws(EventLogError) {
            let folder = try DetailsFolder(on: disk)
            try folder.append(1...4)
            try folder.append(5...6)
            try close(1, in: folder)
            try folder.append(7...8)
            try close(2, in: folder)
            try folder.append(3...3)
            try close(3, in: folder)
            certain.subtract([1, 2])
            try folder.store.remove([1, 2])
            possible.subtract([1, 2])
            try folder.append(9...9)
            let next = try DetailsFolder(on: disk)
            try next.append(10...10)
            try close(5, in: next)
        }

        private mutating func close(_ number: UInt32, in folder: DetailsFolder) throws(EventLogError) {
            possible.insert(number)
            try folder.store.close()
            certain.insert(number)
        }

        func check(_ disk: SimulatedDisk, _ what: Comment) throws {
            let folder = try DetailsFolder(on: disk)
            let numbers = Set(folder.files.map(\.number))
            try #require(certain.isSubset(of: numbers) && numbers.isSubset(of: possible), what)
            try #require(try disk.list().count == numbers.count, what)
            for file in folder.files {
                try #require(!file.isDamaged && folder.readable(file.copies) == Self.keys[file.number], what)
            }
            let more = try folder.append(20...20)
            try folder.store.close()
            try #require(try DetailsFolder(on: disk).copies == folder.copies + more, what)
        }
    }

    @Test func `every state that a power loss can leave has the closed files, whole, and no removed one`() throws {
        var call = 1
        var states = 0
        var random = SeededRandom(1)
        while true {
            var run = Run()
            let isCut = try run.losePower(at: call)
            let visited = try run.disk.visitCrashStates(atMost: 1000, &random) { try run.check($0, "call \(call), state \($1)") }
            try #require(visited.isExhaustive)
            call = call + 1
            states = states + visited.states
            guard isCut else { return #expect(call > 40 && states > 200 && run.certain == [3, 5]) }
        }
    }

    @Test func `what a start finds after the process has died survives a power loss`() throws {
        var random = SeededRandom(1)
        for call in 1... {
            var run = Run()
            guard try run.losePower(at: call) else { return #expect(call > 40) }
            run.disk.kill()
            let found = try DetailsFolder(on: run.disk).files
            _ = try run.disk.visitCrashStates(atMost: 100, &random) { disk, state in
                let names = try disk.list()
                let files = try DetailsFolder(on: disk).files
                #expect(names.count == found.count && files == found, "call \(call), state \(state)")
            }
        }
    }

    @Test(arguments: [SimulatedDisk.Call.open, .write, .size, .sync, .rename, .syncFolder, .remove])
    func `after a failed call nothing more is written, and no file is left damaged`(call: SimulatedDisk.Call) throws {
        let (disk, _) = try DetailsFolder.disk(with: 1...2)
        let folder = try DetailsFolder(on: disk)
        disk.failNext(call)
        let failure = code {
            try folder.append(3...4)
            try folder.store.close()
            try folder.store.remove([1])
        }
        let calls = disk.counters.calls
        #expect(failure == .disk && code { try folder.append(5...5) } == .poisoned)
        #expect(code { try folder.store.close() } == .poisoned && code { try folder.store.remove([1]) } == .poisoned)
        #expect(disk.counters.calls == calls)
        disk.kill()
        let again = try DetailsFolder(on: disk)
        #expect(again.readable(again.copies) == (call == .syncFolder || call == .remove ? [1, 2, 3, 4] : [1, 2]))
        #expect(!again.files.contains { $0.isDamaged })
    }

    @Test func `a sync that fails for lack of space is not repeated`() throws {
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk)
        try folder.append(1...2)
        disk.failNext(.sync, as: .noSpace)
        #expect(code { try folder.store.close() } == .disk && code { try folder.store.close() } == .poisoned)
        #expect(try DetailsFile.numbers(on: disk) == [])
    }

    @Test func `on a full disk, appending and closing work again once there is room`() throws {
        let (disk, _) = try DetailsFolder.disk(with: 1...20)
        let folder = try DetailsFolder(on: disk)
        var copies = try folder.append(21...22)
        disk.capacity = disk.usedSpace
        #expect(code { try folder.append(23...24) } == .noSpace && code { try folder.store.close() } == .noSpace)
        #expect(folder.readable(copies) == [21, 22])
        try folder.store.remove([1])
        copies += try folder.append(23...24)
        try folder.store.close()
        #expect(try DetailsFolder(on: disk).copies == copies && folder.readable(copies) == [21, 22, 23, 24])
    }

    @Test(arguments: [false, true], [false, true])
    func `a write that a full disk has cut short leaves nothing behind`(isFirst: Bool, isContinued: Bool) throws {
        let disk = SimulatedDisk()
        let folder = try DetailsFolder(on: disk)
        var copies = isFirst ? [] : try folder.append(1...2)
        disk.failNext(.write, as: .noSpace)
        #expect(code { try folder.append(4...4, bytes: 3000) } == .noSpace)
        let remains = Array(DetailsFolder.details(4, bytes: 3000)[1000..<1020])
        try #require(disk.contents("details-open-00000001")?.firstRange(of: remains) != nil)
        if isContinued { copies += try folder.append(5...5) }
        let closed = try folder.store.close()
        #expect(try disk.list() == (copies.isEmpty ? [] : ["details-00000001"]) && closed?.bytes ?? 0 == disk.usedSpace)
        guard !copies.isEmpty else { return }
        let file = try DetailsFile(1, on: disk, cluster: tag, reading: .records)
        #expect(file.copies == copies && !file.isDamaged && disk.contents("details-00000001")?.firstRange(of: remains) == nil)
    }

    @Test func `a lack of descriptors at any call only delays it`() throws {
        for asks in 0... {
            let (disk, _) = try DetailsFolder.disk(with: 1...2)
            disk.asksUntilScarce = asks
            var delays = 0
            func repeated<Value>(_ call: () throws -> Value) throws -> Value {
                do { return try call() } catch let error as EventLogError where error.code == .transient {
                    disk.asksUntilScarce = nil
                    delays = delays + 1
                    return try call()
                }
            }
            let folder = try repeated { try DetailsFolder(on: disk) }
            let copies = try folder.copies + repeated { try folder.append(3...4) }
            _ = try repeated { try folder.store.close() }
            for copy in copies { #expect(try repeated { try folder.reader.record(copy) } == DetailsFolder.record(copy.key)) }
            #expect(copies.map(\.key) == [1, 2, 3, 4])
            if delays == 0 { return #expect(asks > 8) }
        }
    }

    @Test func `a failed read affects no later one`() throws {
        let (disk, copies) = try DetailsFolder.disk(with: 1...1)
        let folder = try DetailsFolder(on: disk)
        disk.failNext(.read)
        #expect(code { _ = try folder.reader.record(copies[0]) } == .disk && folder.readable(copies) == [1])
    }
}
