package import EventLog

/// A data folder in memory, with simulated power losses, disk errors and corruption. Deterministic: all random choices come from
/// the caller's generator.
///
/// It outlives the node that uses it: after `crash(using:)` the same object is opened again. Each sector that was not synced is
/// then old, new or garbage. Each creation, rename or removal since the last folder sync either took place or did not.
package final class SimulatedDisk: Disk {
    package enum Call: Sendable, Hashable, CaseIterable {
        case list, open, size, read, write, sync, rename, remove, syncFolder, freeSpace
    }

    package struct Counters: Sendable, Equatable {
        package var calls: UInt64 = 0
        package var reads: UInt64 = 0
        package var writes: UInt64 = 0
        package var syncs: UInt64 = 0
        package var bytesWritten: UInt64 = 0
    }

    package private(set) var counters = Counters()
    /// The maximum total size of all files, in bytes.
    package var capacity: UInt64
    /// The capacity is a quota, which only a failed write reveals.
    package var hidesCapacity = false
    /// Another folder on the same disk, whose files count against the capacity too.
    package weak var neighbour: SimulatedDisk?
    /// The number of calls until the power fails; nil for never. That call is started but fails, and all later ones fail until
    /// `crash`.
    package var callsUntilPowerLoss: Int?
    /// After this many more calls that open or query, descriptors and memory are exhausted, and all further such calls fail; nil
    /// for never. `crash` and `kill` don't reset it, since other processes have taken them.
    package var asksUntilScarce: Int?
    package var isScarce: Bool { asksUntilScarce == 0 }

    private var files: [Int: SimulatedFile] = [:]
    private var folder = SimulatedFolder()
    private var open: [Int32: Int] = [:]
    private var reserved: UInt64 = 0
    private var nextFile = 0
    private var nextHandle: Int32 = 0
    private var failures: [Call: DiskError.Reason] = [:]

    package init(capacity: UInt64 = .max) {
        self.capacity = capacity
    }

    // MARK: Faults

    /// Makes the next call of this kind fail. A failed write has written its first half. A failed sync loses the data that it
    /// should have written, and later syncs succeed without writing it.
    package func failNext(_ call: Call, as reason: DiskError.Reason = .failed) {
        failures[call] = reason
    }

    /// Whether an injected fault of this kind is still pending.
    package func isToFail(_ call: Call) -> Bool { failures[call] != nil }

    /// Cancels all pending injected faults.
    package func forgetFailures() { failures.removeAll() }

    /// Flips one bit of a stored file.
    package func flipBit(_ bit: Int, ofByte offset: UInt64, in name: String) {
        precondition((0..<8).contains(bit), "a byte has no bit \(bit)")
        corrupt(1 << UInt8(bit), ofByte: offset, in: name)
    }

    /// Flips these bits of a stored byte, until the byte is written again or `restore` is called.
    package func corrupt(_ mask: UInt8, ofByte offset: UInt64, in name: String) {
        guard let file = folder.seen[name] else { preconditionFailure("no file \(name)") }
        files[file]?.turn(mask, ofByte: Int(offset))
    }

    /// Whether any file has flipped bits.
    package var isCorrupt: Bool { files.values.contains { $0.isCorrupt } }

    /// Undoes all corruption, as if good copies were restored from a backup.
    package func restore() {
        for number in files.keys { files[number]?.restore() }
    }

    /// Removes all files, as if the disk had been replaced. Precondition: no file is open.
    package func empty() {
        files = [:]
        folder = SimulatedFolder()
        reserved = 0
    }

    /// The folder's files, without a call that could fail.
    package var names: [String] { folder.seen.keys.sorted() }

    /// What reads of the file would return now; nil if there is no such file.
    package func contents(_ name: String) -> [UInt8]? {
        folder.seen[name].flatMap { files[$0] }.map { $0.read(0..<$0.count) }
    }

    /// Simulates a power loss and a restart: only durable data is left, no file is open and no fault is pending. Returns what was
    /// lost.
    @discardableResult package func crash(using generator: inout some RandomNumberGenerator) -> CrashLoss {
        var loss = CrashLoss()
        for number in files.keys.sorted() { loss.add(files[number]!.crash(using: &generator)) }
        loss.names = folder.crash(using: &generator)
        kill()
        let named = Set(folder.seen.values)
        for number in files.keys where !named.contains(number) { files[number] = nil }
        return loss
    }

    /// Simulates a power loss and a restart; `decide` chooses the outcome for each change that was not synced.
    package func crash(deciding decide: (Unsynced) -> Fate) {
        for number in files.keys.sorted() { files[number]?.crash(deciding: decide) }
        folder.crash(deciding: decide)
        kill()
    }

    /// Another disk with the same content, with no open files and no pending faults.
    package func copy() -> SimulatedDisk {
        let copy = SimulatedDisk(capacity: capacity)
        copy.files = files
        copy.folder = folder
        copy.nextFile = nextFile
        return copy
    }

    /// Replaces the folder with the content of another disk. Precondition: no file is open.
    package func replace(with other: SimulatedDisk) {
        files = other.files
        folder = other.folder
        nextFile = other.nextFile
    }

    /// Simulates the end of the process while the machine keeps running: no file is open and no fault is pending.
    package func kill() {
        open.removeAll()
        failures.removeAll()
        callsUntilPowerLoss = nil
    }

    // MARK: Disk

    /// No other process can replace the folder.
    package var isInPlace: Bool { true }

    package func list() throws(DiskError) -> [String] {
        try begin(.list, "folder")
        try refuseIfScarce(.list, "folder")
        return folder.seen.keys.sorted()
    }

    package func open(_ name: String, create: Bool) throws(DiskError) -> FileID {
        try begin(.open, name)
        try refuseIfScarce(.open, name)
        if folder.seen[name] == nil {
            guard create else { throw DiskError(.notFound, "open \(name): no such file") }
            nextFile += 1
            files[nextFile] = SimulatedFile()
            folder.create(name, nextFile)
        }
        let number = folder.seen[name]!
        files[number]?.reopen()
        nextHandle += 1
        open[nextHandle] = number
        return FileID(nextHandle)
    }

    package func close(_ file: FileID) {
        open[file.rawValue] = nil
    }

    package func refresh(_ file: FileID) throws(DiskError) {
        try sync(file)
        files[try number(file)]?.reopen()
    }

    /// Fails calls that change nothing on the disk while descriptors are exhausted; see `DiskError.Reason.transient`.
    private func refuseIfScarce(_ call: Call, _ name: String) throws(DiskError) {
        if isScarce { throw DiskError(.transient, "\(call) \(name): too many open files") }
        if let left = asksUntilScarce { asksUntilScarce = left - 1 }
    }

    package func size(_ file: FileID) throws(DiskError) -> UInt64 {
        try begin(.size, "file \(file.rawValue)")
        try refuseIfScarce(.size, "file \(file.rawValue)")
        return UInt64(files[try number(file)]!.count)
    }

    package func read(_ file: FileID, at offset: UInt64, count: Int) throws(DiskError) -> [UInt8] {
        try begin(.read, "file \(file.rawValue)")
        counters.reads += 1
        let number = try number(file)
        let size = files[number]!.count
        let start = Int(min(offset, UInt64(size)))
        return files[number]!.read(start..<min(size, start + count))
    }

    package func write(_ file: FileID, at offset: UInt64, _ bytes: UnsafeRawBufferPointer) throws(DiskError) {
        let number = try number(file)
        counters.writes += 1
        let growth = UInt64(max(0, Int(offset) + bytes.count - files[number]!.count))
        do {
            try begin(.write, "file \(file.rawValue)")
        } catch {
            let half = UnsafeRawBufferPointer(rebasing: bytes[..<(bytes.count / 2)])
            files[number]!.write(callsUntilPowerLoss == nil ? half : bytes, at: Int(offset))
            throw error
        }
        guard growth == 0 || growth <= unusedSpace else { throw DiskError(.noSpace, "write: no space left") }
        files[number]!.write(bytes, at: Int(offset))
        counters.bytesWritten += UInt64(bytes.count)
    }

    package func sync(_ file: FileID) throws(DiskError) {
        let number = try number(file)
        counters.syncs += 1
        do {
            try begin(.sync, "file \(file.rawValue)")
        } catch {
            if callsUntilPowerLoss == nil { files[number]!.failSync() }
            throw error
        }
        files[number]!.sync()
    }

    package func rename(_ name: String, to newName: String) throws(DiskError) {
        let failure = failure(of: .rename, name)
        if let failure, callsUntilPowerLoss == nil { throw failure }
        guard folder.seen[name] != nil else { throw DiskError(.notFound, "rename \(name): no such file") }
        folder.rename(name, to: newName)
        if let failure { throw failure }
    }

    package func remove(_ name: String) throws(DiskError) {
        let failure = failure(of: .remove, name)
        if let failure, callsUntilPowerLoss == nil { throw failure }
        guard folder.seen[name] != nil else { throw DiskError(.notFound, "remove \(name): no such file") }
        folder.remove(name)
        if let failure { throw failure }
    }

    package func syncFolder() throws(DiskError) {
        try begin(.syncFolder, "folder")
        folder.sync()
    }

    package func freeSpace() throws(DiskError) -> UInt64 {
        try begin(.freeSpace, "folder")
        try refuseIfScarce(.freeSpace, "folder")
        return hidesCapacity ? 1 << 50 : unusedSpace
    }

    package func reservedSpace() -> UInt64 { reserved }

    package func setReservedSpace(_ bytes: UInt64) throws(DiskError) {
        guard bytes <= reserved || bytes - reserved <= unusedSpace else { throw DiskError(.noSpace, "hold: no space left") }
        reserved = bytes
    }

    /// The total size of all files and of what is held, in bytes.
    package var usedSpace: UInt64 {
        folder.seen.values.reduce(reserved) { $0 + UInt64(files[$1]!.count) }
    }

    private var unusedSpace: UInt64 { capacity - min(capacity, usedSpace + (neighbour?.usedSpace ?? 0)) }

    private func number(_ file: FileID) throws(DiskError) -> Int {
        guard let number = open[file.rawValue], files[number] != nil else {
            throw DiskError(.failed, "file \(file.rawValue) is not open")
        }
        return number
    }

    private func begin(_ call: Call, _ name: String) throws(DiskError) {
        if let failure = failure(of: call, name) { throw failure }
    }

    private func failure(of call: Call, _ name: String) -> DiskError? {
        counters.calls += 1
        if let left = callsUntilPowerLoss {
            callsUntilPowerLoss = max(0, left - 1)
            if left <= 1 { return DiskError(.failed, "\(call) \(name): the power is off") }
        }
        return failures.removeValue(forKey: call).map { DiskError($0, "\(call) \(name): injected fault") }
    }
}

/// The changes that a power loss undid.
package struct CrashLoss: Sendable, Equatable {
    /// The number of sectors that kept their old content, and of those that became garbage.
    package var sectors = 0
    package var garbledSectors = 0
    /// The number of creations, renames and removals that were undone.
    package var names = 0

    mutating func add(_ other: CrashLoss) {
        sectors += other.sectors
        garbledSectors += other.garbledSectors
        names += other.names
    }
}
