"""Requests, retries and the bookkeeping of claims, without I/O. `Client` and `AsyncClient` carry out what it yields."""
