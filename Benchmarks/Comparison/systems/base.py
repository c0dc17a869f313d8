"""The interface of a system under test."""

from ..measuring import figures
from ..tools import compile_c

OPERATIONS = ("post", "claim", "consume")
# The usual size of a job's details, and the size from which half of it is random hex; see Loads/bench.h.
DETAILS = 184
LARGE = 1024


class System:
    """A system under test. One object is used for all rounds; each round has a stage of its own."""

    # Short and unique; the name for --peers.
    name = ""
    # The name in tables and messages.
    title = ""
    nodes = 3
    packages = ()
    # The package whose version the results name.
    versioned = None
    # Whether a majority has a write on disk when it is acknowledged, and by which means.
    synced = ""
    # What else matters in a comparison with this system.
    note = ""
    details = DETAILS
    # The package of conda-forge that can replace the Debian packages `servers`, and its folder if it does.
    conda = None
    servers = ()
    prefix = None
    # How it posts and drains a backlog; empty if it has no load program for that.
    backlog = ""

    def obstacle(self):
        """Why its job cycle can't be measured with these details and packages; None if it can."""

    def compile(self, source, folder, *flags):
        """Compiles a load program for this size of details."""
        return compile_c(source, folder, f"-DB_TEXT_BYTES={self.details}", *flags)

    def build(self, folder):
        """Builds the load program in a folder that is kept for all rounds."""

    def start(self, stage) -> None:
        """Starts the servers and returns when they accept requests."""

    def build_backlog(self, folder):
        """Builds the load program for a backlog (see Loads/backlog.h), and returns its path."""
        raise NotImplementedError

    def start_backlog(self, stage) -> None:
        """Starts the servers, so that a kill at any time loses nothing that was acknowledged."""
        self.start(stage)

    def address(self, stage) -> object:
        """Where that program connects. Returns when a server accepts requests there."""
        raise NotImplementedError

    def restart(self, stage) -> None:
        """Starts all servers again with their data, after they were killed."""
        raise NotImplementedError

    def load(self, stage, level, warm_up, seconds) -> list[str]:
        """The command that runs a load with `level` jobs in flight."""
        raise NotImplementedError

    def jobs_so_far(self, _stage):
        """The number of jobs that the servers have counted; None if the load program reports it instead."""
        return None

    def read(self, printed) -> dict[str, float]:
        """Reads the load program's output: jobs per second, latencies in µs, and `total`, the number of jobs in the run."""
        found = figures(printed.strip().splitlines()[-1])
        result = {
            "lives_per_s": found["lifecycles_per_s"], "total": found["total"], "errors": found["errors"],
            "longest_gap_ms": found["maxgap_ms"],
        }
        for operation in OPERATIONS:
            result[f"{operation}_p50_us"] = found[f"{operation}_p50_us"]
            result[f"{operation}_p99_us"] = found[f"{operation}_p99_us"]
        return result
