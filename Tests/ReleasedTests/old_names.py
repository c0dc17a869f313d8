"""Private names that the Python tests of releases use, and what they are called today."""

import re

#: They are replaced in the tests' text, so that they also hold in the programs that a test starts.
#: Injected/stand_ins.py has the names that tests import.
RENAMED = {
    "_defaults._is_computed": "_defaults.is_computed",
    "current()._session": "current()._state.session",
    "run._has_failed": "run._state.has_failed",
    "run._is_awaited": "run._steps._is_awaited",
    "run._is_suspending": "run._state.is_suspending",
    "run._journal._sent": "run._workflow.journal.history.sent",
    "run._journal.steps": "run._workflow.journal.history.steps",
    "run._waiting_threads": "run._workflow.waiting.threads",
    "Workflow._interruption": "Workflow.interruption",
    'Workflow, "_interruption': 'Workflow, "interruption',
    # The test of layers lists the private modules, most of which are now in these folders.
    "_core.* _integrations": "_core.* _guesses* _integrations",
    "_async_client _transport": "_async_client _http* _transport",
    "_app _task _context": "_app _task _members _replay* _tasks* _workflows* _context",
    # The search of a node's files for erased text: the archive's blocks have another magic in format 6.
    '_BLOCKS = {b"jblk': '_BLOCKS = {b"evtx": (48, 8, 4), b"jblk',
}
_OLD = re.compile("|".join(rf"{re.escape(name)}\b" for name in RENAMED))


def with_current_names(source):
    return _OLD.sub(lambda match: RENAMED[match[0]], source)
