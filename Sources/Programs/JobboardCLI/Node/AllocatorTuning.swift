import CProcess
import FoundationEssentials
import Glibc

/// Makes glibc's allocator cache more of the memory that a thread frees.
///
/// A batch of commands allocates hundreds of blocks of one size and frees them together. By default a thread caches seven of each
/// size, and all others take the slow path; that was an eighth of a node's processor time (`Benchmarks/SPEED.md`).
enum AllocatorTuning {
    /// The subcommands that benefit and don't start other programs, which would inherit the setting.
    static let commands: Set = ["bench", "serve"]

    private static let variable = "GLIBC_TUNABLES"
    /// Setting the trim threshold also fixes the mmap threshold (mallopt(3)). At its default of 128 KiB, each large request or
    /// answer would be mapped and faulted in.
    private static let tunables = ["tcache_count=1024", "trim_threshold=67108864", "top_pad=1048576", "mmap_threshold=2097152"]
        .map { "glibc.malloc.\($0)" }.joined(separator: ":")

    /// Starts this program again with the tunables, which glibc reads before `main`. The process and its arguments stay the same.
    /// Returns if tunables are already set, by this function or by the user, or if the program can't be started again.
    static func apply() {
        // With file capabilities or setuid, glibc removes the variable, and the program would start itself forever.
        guard !jobboard_is_privileged() else { return }
        guard getenv(variable) == nil, let program = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        else { return }
        setenv(variable, tunables, 1)
        execv(program, CommandLine.unsafeArgv)
        unsetenv(variable)
    }
}
