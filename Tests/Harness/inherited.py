"""Resets what the tests inherit from whatever started them. Tests/CleanStart does the same for Swift."""

import os
import resource
import signal
import time

#: The starts of names that configure jobboard, the libraries in the tests, or what programs print.
FOREIGN = ("JOBBOARD_", "TRACEPARENT", "NOTIFY_SOCKET", "CELERY_", "DJANGO_SETTINGS_MODULE", "OTEL_", "SENTRY_")
FOREIGN += ("COLUMNS", "NO_COLOR", "FORCE_COLOR", "PYTHON_COLORS", "PYTHONWARNINGS")
#: Set for the tests: by Scripts/check-package, and to name the programs with the Swift driver and of the last release.
OURS = ("JOBBOARD_DEBIAN", "JOBBOARD_LAB", "JOBBOARD_RELEASED", "JOBBOARD_RELEASED_LAB")
DESCRIPTORS = 1024


def reset():
    """Everything but SIGHUP, for which there is `restore_hangup`."""
    for name in [name for name in os.environ if name.startswith(FOREIGN) and name not in OURS]:
        del os.environ[name]
    # The proxies stay, since pip may need them.
    direct = [os.environ.get("no_proxy") or os.environ.get("NO_PROXY"), "127.0.0.1,localhost,::1"]
    os.environ["no_proxy"] = "*" if direct[0] == "*" else ",".join(filter(None, direct))
    os.environ.update(TZ="UTC", LC_ALL="C.UTF-8")
    time.tzset()

    os.umask(0o022)
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(max(soft, DESCRIPTORS), hard), hard))

    # Python itself ignores SIGPIPE and SIGXFSZ, and `subprocess` restores them.
    for number in signal.valid_signals() - {signal.SIGHUP, signal.SIGPIPE, signal.SIGXFSZ}:
        if signal.getsignal(number) == signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler if number == signal.SIGINT else signal.SIG_DFL)
    signal.pthread_sigmask(signal.SIG_SETMASK, ())


def restore_hangup():
    """Under `nohup`, gives the programs that this process starts the default action for SIGHUP. The run stays immune."""
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:
        return
    # This takes those programs out of the terminal's reach. A worker of xdist still ends with the process that started it.
    if "PYTEST_XDIST_WORKER" in os.environ:
        os.setsid()
    # Unlike an ignored signal, a handler is not passed on.
    signal.signal(signal.SIGHUP, lambda *_: None)
