"""The tasks of workflow_scale.py. The roots have their own workers, which could run far ahead of the children's."""

import os

import jobboard

roots, children = jobboard.App(), jobboard.App()


def store(size):
    return len(jobboard.current().step("store", lambda: os.urandom(size // 2).hex()))


@children.task
def leaf(number, size):
    return number + store(size)


@children.task
def middle(number, size):
    return store(size) + jobboard.current().call("leaf", leaf.job(number, size))


@roots.task
def root(number, size, padding):
    if store(size) + jobboard.current().call("middle", middle.job(number, size)) != number + 3 * size:
        raise jobboard.Reject("a wrong result")


@roots.task
def counter(count):
    run = jobboard.current()
    if (number := run.wait_for("next")) != count + 1:
        raise jobboard.Reject(f"signal {number} came after {count}")
    run.continue_with(number)
