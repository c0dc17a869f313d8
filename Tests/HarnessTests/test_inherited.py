"""The tests start in the same state, whatever started them."""

import os
import re
import resource
import signal
import subprocess
import sys
import time
import urllib.request

from jobboard._nodes import TIMEOUT


def test_a_program_starts_clean():
    def output(*command):
        return subprocess.run(command, capture_output=True, check=True, text=True).stdout

    status = dict(re.findall(r"(\w+):\t(.*)", output("cat", "/proc/self/status")))
    # The C library keeps the signals above 31 for itself.
    assert [int(status[name], 16) & 0x7FFFFFFF for name in ("SigIgn", "SigBlk")] == [0, 0]
    assert output("cat") == "", "standard input must be open and empty"
    assert status["Umask"] == "0022"
    assert resource.getrlimit(resource.RLIMIT_NOFILE)[0] >= 1024
    assert output("date", "-d", "@0", "+%H") == "00\n" and time.localtime(0).tm_hour == 0
    assert output("locale", "charmap") == "UTF-8\n"
    assert not {"JOBBOARD_TOKEN_FILE", "CELERY_BROKER_URL", "NO_COLOR"} & set(os.environ)
    assert not urllib.request.getproxies().get("http") or urllib.request.proxy_bypass("127.0.0.1:7301")


def run_pytest(test, processes):
    """Runs one of this file's tests in a session of its own, with everything set wrong."""
    variables = {name: value for name, value in os.environ.items() if not name.startswith("PYTEST_")}
    variables |= {"JOBBOARD_TOKEN_FILE": "x", "CELERY_BROKER_URL": "x", "NO_COLOR": "1", "TZ": "JST-9", "LC_ALL": "C"}
    variables |= {"http_proxy": "http://127.0.0.1:1", "no_proxy": "example.com"}
    script = """umask 077; ulimit -Sn 256; export TERMINAL_GROUP=$$
        exec nohup env --ignore-signal=INT,QUIT,TERM,CHLD --block-signal=USR1,ALRM "$@" <&-"""
    command = ["sh", "-c", script, "sh", sys.executable, "-m", "pytest", "-n", processes, f"{__file__}::{test.__name__}"]
    done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=TIMEOUT, start_new_session=True)
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr


def test_a_program_starts_clean_in_any_surroundings():
    run_pytest(test_a_program_starts_clean, "0")


def test_a_hangup_under_nohup_ends_neither_the_run_nor_its_programs():
    if "TERMINAL_GROUP" not in os.environ:
        return run_pytest(test_a_hangup_under_nohup_ends_neither_the_run_nor_its_programs, "1")
    test_a_program_starts_clean()
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as program:
        os.killpg(int(os.environ["TERMINAL_GROUP"]), signal.SIGHUP)
    assert program.returncode == 0
