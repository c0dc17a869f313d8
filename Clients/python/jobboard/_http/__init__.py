"""Carries out the attempts that the calls of `_core` ask for: sockets for `Client`, and aiohttp for `AsyncClient`."""
