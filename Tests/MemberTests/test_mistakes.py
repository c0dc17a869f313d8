"""Runs MISTAKE_SEEDS seeds of mistakes.py, from MISTAKE_FIRST_SEED. With `--dist load`, several run at once."""

import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from Harness.machines import Machines
from jobboard._nodes import ending
from MemberTests.load import Load
from MemberTests.mistakes import Operator

pytestmark = pytest.mark.long
FIRST = int(os.environ.get("MISTAKE_FIRST_SEED", 1))


@pytest.mark.parametrize("seed", range(FIRST, FIRST + int(os.environ.get("MISTAKE_SEEDS", 2))))
def test_no_mistake_loses_a_job_or_leaves_two_clusters(seed):
    with Machines(1) as cluster, ThreadPoolExecutor(1) as pool:
        load = Load(cluster)
        client = pool.submit(load.run)
        try:
            Operator(cluster, load, seed).run()
        except BaseException:
            for log in sorted(cluster.folder.glob("n*.log")):
                print(f"\n{log.name}:\n{ending(log.read_text(errors='replace'))}")
            raise
        finally:
            load.end()
            client.result()
