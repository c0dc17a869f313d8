import BoardRules
import Primitives
import Testing
import WireFormat

@testable import HTTPGateway

struct OutcomeWriterTests {
    @Test func `a job has the same bytes as by the table of fields`() {
        var random = SplitMix64(seed: 1)
        var writer = OutcomeWriter()
        var expected = [UInt8]()
        func time() -> JobTimestamp {
            let times = [
                0, -1, 86_399_999, 1_800_000_000_000 + Int64(random.below(200_000_000)), .max, Int64(random.below(1 << 48)),
            ]
            return JobTimestamp(milliseconds: times[Int(random.below(6))])
        }
        for round in 0..<420 {
            let text = ["", "plain", "é \"q\" \\ \n"][round % 3]
            let isClaimed = round % 2 == 0
            var job = Job(
                id: JobID(high: random.next(), low: random.next()), board: "b", name: text,
                details: round % 5 == 0 ? [] : Array("[1,\n2]".utf8), priority: JobPriority.allCases[round % 5],
                createdOn: time(),
                position: random.next() >> random.below(65), state: JobState.allCases[round % 4], lastModified: time(),
                owner: isClaimed ? text : nil, fence: isClaimed ? random.next() >> random.below(65) : nil,
                leaseUntil: isClaimed ? time() : nil, claims: UInt32(round), failures: UInt32(round % 11))
            job.hasClaimStart = round % 3 == 0
            if round % 9 == 0 {
                let start = time()
                job.changeRare { $0.claimedOn = start }
            }
            switch round % 7 {
            case 0: job.claimEnd = .session(9)
            case 1:
                job.changeRare {
                    $0.tags = ["a", "b"]
                    $0.maxFailures = 3
                    $0.traceparent = text
                    $0.result = Array("7".utf8)
                }
            case 3:
                job.changeRare {
                    $0.lostClaims = 2
                    $0.maxLostClaims = 0
                    $0.leaseMilliseconds = 100
                }
            case 4: job.changeRare { if isClaimed { $0.key = "k" } else { $0.lastFailure = text } }
            case 2:
                job.isGone = isClaimed
                job.isPartial = true
            default: break
            }
            var table = JSONWriter(keepsLineBreaks: true)
            table.write(job)
            expected += table.bytes
            writer.write(job)
        }
        #expect(String(decoding: writer.bytes, as: UTF8.self) == String(decoding: expected, as: UTF8.self))
    }
}
