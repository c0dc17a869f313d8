"""A job board and conductor for OpenStack TaskFlow, on a jobboard cluster."""

__version__ = "0.7.0"
