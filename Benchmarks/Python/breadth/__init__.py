"""Benchmarks/breadth. Only the loads import a library of ours, so that they can have that of another checkout."""
