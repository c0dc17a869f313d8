/// The names and owners of jobs, by number. Jobs mostly share one entry for equal texts.
///
/// Sharing goes by a small cache instead of a dictionary. A miss costs only a second entry, so no choice of texts makes it slow.
/// Numbers differ between nodes, and two numbers may stand for the same text.
struct SharedTexts: Sendable {
    private struct Entry: Sendable {
        var text: String
        var uses: Int32
        /// If it is not used: the next such entry.
        var nextFree: Int32 = -1
    }

    private static var cacheSize: Int { 1024 }

    private var entries = Pages<Entry>()
    /// By hash, the entry that was added last.
    private var cache = ContiguousArray<Int32>(repeating: -1, count: cacheSize)
    private var firstFree: Int32 = -1
    /// The entry of the last text that was added; negative unless that is ASCII.
    private var last: Int32 = -1

    /// The number of entries, in use or free.
    var capacity: Int { entries.count }

    subscript(number: Int32) -> String {
        @inline(__always) get { entries[Int(number)].text }
    }

    /// Each call needs a `release` of its result.
    mutating func add(_ text: String) -> Int32 {
        // Jobs come in runs of one name.
        if isEqual(last, toASCII: text) {
            entries[Int(last)].uses += 1
            return last
        }
        var text = text
        let (place, isASCII) = text.withUTF8 { bytes in
            (bytes.reduce(0) { $0 &* 31 &+ Int($1) } & (Self.cacheSize - 1), bytes.reduce(0, |) < 0x80)
        }
        if isASCII ? isEqual(cache[place], toASCII: text) : isSpelled(cache[place], as: text) {
            entries[Int(cache[place])].uses += 1
        } else if firstFree >= 0 {
            cache[place] = firstFree
            firstFree = entries[Int(firstFree)].nextFree
            entries[Int(cache[place])] = Entry(text: text, uses: 1)
        } else {
            cache[place] = Int32(entries.count)
            entries.append(Entry(text: text, uses: 1))
        }
        last = isASCII ? cache[place] : -1
        return cache[place]
    }

    /// Precondition: the entry or the text is ASCII, of which every other spelling is longer.
    @inline(__always)
    private func isEqual(_ number: Int32, toASCII text: String) -> Bool {
        number >= 0 && entries[Int(number)].uses > 0 && self[number].utf8.count == text.utf8.count && self[number] == text
    }

    /// Compares bytes, since `==` would take another spelling of the same text for it.
    @inline(__always)
    private func isSpelled(_ number: Int32, as text: String) -> Bool {
        number >= 0 && entries[Int(number)].uses > 0 && self[number].utf8.elementsEqual(text.utf8)
    }

    mutating func release(_ number: Int32) {
        entries[Int(number)].uses -= 1
        guard entries[Int(number)].uses == 0 else { return }
        entries[Int(number)] = Entry(text: "", uses: 0, nextFree: firstFree)
        firstFree = number
    }
}
