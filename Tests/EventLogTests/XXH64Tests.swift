import Consensus
import Testing

@Suite struct XXH64Tests {
    private static let seed: UInt64 = 2_654_435_761

    /// The input of xxHash's own sanity check.
    private func input(_ count: Int) -> [UInt8] {
        sequence(first: Self.seed) { $0 &* 11_400_714_785_074_694_797 }.prefix(count).map { UInt8($0 >> 56) }
    }

    @Test func `it gives the values that xxHash publishes`() {
        let plain: [UInt64] = [
            0xef46_db37_51d8_e999, 0xe934_a84a_db05_2768, 0x9136_a0dc_a574_57ee, 0x8282_dcc4_994e_35c8, 0xb641_ae8c_b691_c174,
        ]
        let seeded: [UInt64] = [0xac75_fda2_929b_17ef, 0x5014_6076_43a9_b4c3, 0xc3bd_6bf6_3deb_6df0, 0x20cb_8ab7_ae10_c14a]
        #expect([0, 1, 4, 14, 222].map { XXH64.checksum(input($0)) } == plain)
        #expect([0, 1, 14, 222].map { XXH64.checksum(input($0), seed: Self.seed) } == seeded)
    }

    /// Each checksum is the seed of the next length, so one value stands for all before it. They are from xxHash 0.8.4.
    @Test(arguments: 0..<8) func `it agrees with xxHash for every length of the tail, at every alignment`(shift: Int) {
        let bytes = [UInt8](repeating: 0xff, count: shift) + input(160)
        var sum = UInt64.max
        var sums = [UInt64]()
        for count in 0..<160 {
            sum = bytes[shift..<shift + count].withUnsafeBytes { XXH64.checksum($0, seed: sum) }
            if count % 32 == 31 { sums.append(sum) }
        }
        let expected: [UInt64] = [
            0x1325_71af_7245_79d7, 0x2eae_8ff2_fb16_f7da, 0xbe51_749f_991d_fecf, 0xa0c3_2395_f62c_af46, 0xeab4_be4c_ac52_effa,
        ]
        #expect(sums == expected)
    }

    @Test func `it agrees with xxHash for a long input`() { #expect(XXH64.checksum(input(100_000)) == 0x2f22_57f4_5994_ff6a) }
}
