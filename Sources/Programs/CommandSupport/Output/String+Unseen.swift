import Primitives

extension String {
    /// Replaces unseen characters, except for the joiners and variation selectors after a visible character that is not ASCII:
    /// Persian, Indic scripts and emoji need them.
    func replacingUnseen(with replacement: (Unicode.Scalar) -> String) -> String {
        guard unicodeScalars.contains(where: \.isUnseen) else { return self }
        var result = UnicodeScalarView()
        var allowance = 0
        for scalar in unicodeScalars {
            let joins = allowance > 0 && [0x200c, 0x200d, 0xfe0e, 0xfe0f].contains(scalar.value)
            if scalar.isUnseen, !joins { result += replacement(scalar).unicodeScalars } else { result.append(scalar) }
            allowance = joins ? allowance - 1 : scalar.isASCII || scalar.isUnseen ? 0 : 2
        }
        return String(result)
    }

    /// Without anything that a terminal would obey, apart from newlines and tabs. JSON keeps its meaning.
    var escapingUnseen: String { replacingUnseen { $0 == "\n" || $0 == "\t" ? String($0) : $0.jsonEscape } }
}

extension Unicode.Scalar {
    var jsonEscape: String {
        utf16.map { unit in
            let digits = String(unit, radix: 16)
            return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
        }.joined()
    }
}
