import WireFormat

/// Lines of Prometheus text.
struct MetricsText {
    private(set) var text = ""

    /// What a metric is. `prefix`: whose it is; the process's own have the names that all programs use.
    mutating func head(_ name: String, _ kind: String, _ help: String, prefix: String = "jobboard_") {
        text += "# HELP \(prefix)\(name) \(help)\n# TYPE \(prefix)\(name) \(kind)\n"
    }

    mutating func line(_ name: String, _ labels: [(String, String)], _ value: Double, prefix: String = "jobboard_") {
        let all = labels.map { "\($0)=\"\(Self.escaped($1))\"" }.joined(separator: ",")
        let number = UInt64(exactly: value).map { "\($0)" } ?? "\(value)"
        text += "\(prefix)\(name){\(all)} \(number)\n"
    }

    mutating func histogram(_ name: String, _ labels: [(String, String)], _ times: TimeHistogram) {
        var sum: UInt64 = 0
        for (bucket, count) in times.counts.enumerated() {
            sum += count
            let bound = bucket < TimeHistogram.bounds.count ? "\(Double(TimeHistogram.bounds[bucket]) / 1_000_000)" : "+Inf"
            line("\(name)_bucket", labels + [("le", bound)], Double(sum))
        }
        line("\(name)_sum", labels, Double(times.sum) / 1_000_000)
        line("\(name)_count", labels, Double(sum))
    }

    private static func escaped(_ label: String) -> String {
        label.unicodeScalars.reduce(into: "") { text, scalar in
            switch scalar {
            case "\\": text += "\\\\"
            case "\"": text += "\\\""
            case "\n": text += "\\n"
            default: text.unicodeScalars.append(scalar)
            }
        }
    }
}
