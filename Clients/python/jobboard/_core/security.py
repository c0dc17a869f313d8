"""The authorities that a client trusts, and its token."""

from __future__ import annotations

import codecs
import functools
import logging
import os
import re
import stat
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from jobboard._core.proxies import Proxy
from jobboard.errors import InvalidArgument

if TYPE_CHECKING:
    import ssl

File = str | os.PathLike[str]

CA_VARIABLE, TOKEN_VARIABLE = "JOBBOARD_TLS_CA", "JOBBOARD_TOKEN_FILE"
_ISSUED_TOKEN = re.compile(r"jbt_[\w-]{16,}")
_MAX_BYTES = 4 << 20
# OpenSSL's verify codes for an unknown issuer (2, 20) and for a self-signed certificate (18, 19).
_UNKNOWN_AUTHORITY = (2, 18, 19, 20)


@dataclass(frozen=True, repr=False)
class Credentials:
    """A client's arguments. For a file, None stands for its variable, and "" for no file."""

    tls_ca: File | None = None
    token: str | None = None
    token_file: File | None = None


class _WatchedFile:
    """A file's latest valid content. `load` reads and checks a path."""

    def __init__(self, path: str, load: Callable[[str], str]) -> None:
        self._load = load
        # One value, so that threads never pair a content with the stamp of another.
        self._latest = _stamp(path), load(path)
        # The process may change its folder. Links stay unresolved, since Kubernetes replaces a file by changing a link.
        self._path = path if os.path.isabs(path) else os.path.join(os.getcwd(), path)
        self._problem: str | None = None

    @property
    def content(self) -> str:
        return self._latest[1]

    def reload(self) -> None:
        if (stamp := _stamp(self._path)) is None or stamp == self._latest[0]:
            return
        try:
            self._latest, self._problem = (stamp, self._load(self._path)), None
        except InvalidArgument as error:
            if self._problem != str(error):
                self._problem = str(error)
                logging.getLogger("jobboard").warning("%s; still using its earlier content", error)


class Security:
    """Credentials that have been read and checked."""

    def __init__(self, given: Credentials) -> None:
        if given.token is not None and given.token_file:
            raise InvalidArgument("pass either a token or a token file, not both")
        self._ca_file = _WatchedFile(path, _load_authorities) if (path := _path(given.tls_ca, CA_VARIABLE)) else None
        self._token_file: _WatchedFile | None = None
        self._token: str | None = None
        self._replacements = 0
        #: What the token's worker names must start with; None until the cluster has said it.
        self.who_prefix: str | None = None
        #: By the node's URL.
        self.proxies: dict[str, Proxy | None] = {}
        if given.token is not None:
            self._token = _token(given.token, "a token must be")
        elif path := _path(given.token_file, TOKEN_VARIABLE):
            self._token_file = _WatchedFile(path, _load_token)
            self._token = self._token_file.content
        self.has_token = self._token is not None
        self.needs_tls = self.has_token or self._ca_file is not None

    @property
    def authorities(self) -> str | None:
        """As PEM; None for the system's."""
        return None if self._ca_file is None else self._ca_file.content

    @property
    def credentials(self) -> Credentials:
        """For another process, whatever its folder and environment."""
        ca_file, token_file = ("" if file is None else file._path for file in (self._ca_file, self._token_file))
        # A pipe can't be read again.
        return Credentials(ca_file, None, token_file) if _stamp(token_file) else Credentials(ca_file, self._token, "")

    def headers(self, others: dict[str, str]) -> dict[str, str]:
        return others if self._token is None else {**others, "Authorization": f"Bearer {self._token}"}

    def reload(self) -> int:
        """Reads the files again if they have changed. Returns how often the token has been replaced."""
        if self._ca_file is not None:
            self._ca_file.reload()
        if self._token_file is not None:
            self._token_file.reload()
            if (token := self._token_file.content) != self._token:
                self._token, self.who_prefix = token, None
                self._replacements += 1
        return self._replacements


def load_tls() -> None:
    """For a new client that needs the slow module. A request may be in a signal handler, or in a thread beside a fork."""
    import ssl  # noqa: F401


def is_of_tls(error: BaseException, kind: str = "SSLError") -> bool:
    """`isinstance` for a class of `ssl`, which a client without TLS doesn't import."""
    return isinstance(error, getattr(sys.modules.get("ssl"), kind, ()))


@functools.lru_cache(maxsize=16)
def tls_context(authorities: str | None) -> ssl.SSLContext:
    import ssl

    if authorities == "":
        # The default context would trust the system's instead.
        raise ValueError("no authorities")
    context = ssl.create_default_context(cadata=authorities)
    context.set_alpn_protocols(["http/1.1"])
    return context


def tls_reason(error: BaseException) -> str:
    """One line, without OpenSSL's codes."""
    import ssl

    if isinstance(error, ssl.SSLCertVerificationError):
        cause = error.verify_message.rstrip(".")
        return f"{cause}; is the CA file missing or wrong?" if error.verify_code in _UNKNOWN_AUTHORITY else cause
    if (reason := getattr(error, "reason", None)) in ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE"):
        return "the answer is not TLS; is TLS turned on at this port?"
    return f"TLS failed: {(reason or type(error).__name__).lower().replace('_', ' ')}"


def without_tokens(text: str) -> str:
    return _ISSUED_TOKEN.sub("<token>", text)


def _path(given: File | None, variable: str) -> str:
    if not isinstance(given, str | os.PathLike | None):
        raise InvalidArgument(f"expected the path of a file, not {type(given).__name__}")
    return os.environ.get(variable, "") if given is None else os.fspath(given)


def _stamp(path: str) -> tuple[int, ...] | None:
    """Changes when the file does. None if it is gone, or is something that can be read only once, such as a pipe."""
    try:
        status = os.stat(path)
    except (OSError, ValueError):
        return None
    return (status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns) if stat.S_ISREG(status.st_mode) else None


def _load_authorities(path: str) -> str:
    # Comments between the certificates may be in any language.
    authorities = _read(path, "CA file").encode("ascii", "ignore").decode()
    try:
        tls_context(authorities)
    except (OSError, ValueError):
        raise InvalidArgument(f"the CA file {path} has no valid PEM certificate") from None
    return authorities


def _load_token(path: str) -> str:
    return _token(_read(path, "token file"), f"the token file {path} must contain")


def _read(path: str, what: str) -> str:
    try:
        with open(path, "rb") as file:
            data = file.read(_MAX_BYTES)
    except (OSError, ValueError) as error:
        reason = (getattr(error, "strerror", None) or "invalid path").lower()
    else:
        return data.decode("utf-16" if data[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE) else "utf-8-sig", "replace")
    # Outside the handler, so that the error, which has the path, doesn't become the context.
    if _ISSUED_TOKEN.search(path):
        raise InvalidArgument(f"expected the path of the {what}, not a token")
    raise InvalidArgument(f"can't read the {what} {path}: {reason}")


def _token(text: object, rule: str) -> str:
    if not isinstance(text, str) or not re.fullmatch(r"[!-~]{1,256}", text.strip()):
        raise InvalidArgument(f"{rule} one word of at most 256 ASCII characters")
    return text.strip()
