import pytest
from secure import Cluster


@pytest.fixture(scope="module")
def cluster():
    with Cluster(3) as cluster:
        yield cluster.start()
