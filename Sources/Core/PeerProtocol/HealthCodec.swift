import Consensus
import WireFormat

/// The encoding of a health report, after the head of its frame.
enum HealthCodec {
    static func append(_ report: HealthReport, to writer: inout ByteWriter) {
        writer.varint(
            flag(report.isLeader, 0) | flag(report.isBusy, 1) | flag(report.hasSyncedCommit, 2) | flag(report.room != nil, 3))
        if let room = report.room {
            writer.u8(room.own.rawValue)
            writer.u8(room.ofMajority.rawValue)
        }
        for number in [report.number, report.sentAt, report.echo, UInt64(report.diskDelay), UInt64(report.loopLag)] {
            writer.varint(number)
        }
        writer.varint(UInt64(report.links.count))
        for link in report.links {
            writer.varint(flag(link.isHeard, 0) | flag(link.isReceiving, 1) | flag(link.isBehind, 2))
            writer.varint(link.node.rawValue)
            writer.u8(link.recentLosses)
            writer.u8(link.losses)
            writer.varint(UInt64(link.queueDelay))
        }
    }

    static func decode(_ term: Term, _ reader: inout ByteReader) throws(WireError) -> HealthReport {
        var report = HealthReport(term: term)
        let flags = try reader.flags(known: 0b1111)
        if flags.has(3) { report.room = .init(own: try reader.tag("headroom"), ofMajority: try reader.tag("headroom")) }
        report.isLeader = flags.has(0)
        report.isBusy = flags.has(1)
        report.hasSyncedCommit = flags.has(2)
        report.number = try reader.varint()
        report.sentAt = try reader.varint()
        report.echo = try reader.varint()
        report.diskDelay = try reader.varint32()
        report.loopLag = try reader.varint32()
        for _ in 0..<(try reader.count(minimumSize: 5, maximum: AnswerBounds.members)) {
            let flags = try reader.flags(known: 0b111)
            var link = HealthReport.Link(node: NodeID(try reader.varint()))
            link.isHeard = flags.has(0)
            link.isReceiving = flags.has(1)
            link.isBehind = flags.has(2)
            link.recentLosses = try reader.u8()
            link.losses = try reader.u8()
            link.queueDelay = try reader.varint32()
            report.links.append(link)
        }
        return report
    }
}
