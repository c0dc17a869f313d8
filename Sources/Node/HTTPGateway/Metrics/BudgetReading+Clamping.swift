import WireFormat

extension BudgetReading {
    init(_ name: String, _ used: Int, of limit: Int, refused: UInt64) {
        self.init(name: name, used: UInt64(clamping: used), limit: UInt64(clamping: limit), refused: refused)
    }
}
