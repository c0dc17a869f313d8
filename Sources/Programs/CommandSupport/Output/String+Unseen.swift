import Primitives

extension String {
    /// Replaces unseen characters, except for the joiners and variation selectors after a visible character that is not ASCII:
    /// Persian, Indic scripts and emoji need them.
    func replacingUnseen(with replacement: Unicode.Scalar) -> String {
        guard unicodeScalars.contains(where: \.isUnseen) else { return self }
        var (result, allowance) = (UnicodeScalarView(), 0)
        for scalar in unicodeScalars {
            let joins = allowance > 0 && [0x200c, 0x200d, 0xfe0e, 0xfe0f].contains(scalar.value)
            result.append(scalar.isUnseen && !joins ? replacement : scalar)
            allowance = joins ? allowance - 1 : scalar.isASCII || scalar.isUnseen ? 0 : 2
        }
        return String(result)
    }
}
