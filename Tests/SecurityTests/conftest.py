import pytest
from secure import Cluster


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("secure"), 3) as cluster:
        yield cluster
