"""Private names that are gone from our packages, but that the tests of a release need only to set themselves up."""

from jobboard._nodes import free_port


def _free_ports(count):
    """It was in `jobboard.testing` of 0.2.0."""
    return [free_port() for _ in range(count)]
