import time

PATIENCE = 60


def wait_for(condition):
    end = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < end, "timed out"
        time.sleep(0.01)
    return result
