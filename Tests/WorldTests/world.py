import json
import time

from jobboard.testing import _free_ports

PATIENCE = 60


def wait_for(condition):
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < end, "timed out"
        time.sleep(0.02)
    return result


def cluster_file(folder, hosts=("127.0.0.1",), **settings):
    """Writes cluster.json, and returns its nodes."""
    ports = iter(_free_ports(3 * len(hosts)))
    nodes = [
        {"id": number, "host": host, "peer_port": next(ports), "client_port": next(ports), "http_port": next(ports)}
        for number, host in enumerate(hosts, 1)
    ]
    path = folder / "cluster.json"
    path.write_text(json.dumps({"cluster": "c", "nodes": nodes, "segment_bytes": 8 << 20, **settings}))
    path.chmod(0o600)
    return nodes
