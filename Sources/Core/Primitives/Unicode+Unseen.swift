extension Unicode.Scalar {
    /// Whether this is a control, formatting or invisible character. Those can move a terminal's cursor, colour or reverse its
    /// text, or make different texts look the same. Text from others is shown without them.
    package var isUnseen: Bool {
        if isASCII { return value < 0x20 || value == 0x7f }
        switch properties.generalCategory {
        case .control, .format, .lineSeparator, .paragraphSeparator: return true
        default: return properties.isDefaultIgnorableCodePoint
        }
    }
}
