"""The authorities that a client trusts, and its token."""

from __future__ import annotations

import codecs
import functools
import os
import re
import ssl
from dataclasses import dataclass

from jobboard.errors import InvalidArgument

File = str | os.PathLike[str]

CA_VARIABLE, TOKEN_VARIABLE = "JOBBOARD_TLS_CA", "JOBBOARD_TOKEN_FILE"
_ISSUED_TOKEN = re.compile(r"jbt_[\w-]{16,}")
_MOST_BYTES = 4 << 20
# OpenSSL's verify codes for an unknown issuer (2, 20) and for a self-signed certificate (18, 19).
_UNKNOWN_AUTHORITY = (2, 18, 19, 20)


@dataclass(frozen=True, repr=False)
class Credentials:
    """A client's arguments. For a file, None stands for its variable, and "" for no file."""

    tls_ca: File | None = None
    token: str | None = None
    token_file: File | None = None


class Security:
    """Credentials that have been read and checked."""

    def __init__(self, given: Credentials) -> None:
        if given.token is not None and given.token_file:
            raise InvalidArgument("pass either a token or a token file, not both")
        #: As PEM; None for the system's.
        self.authorities: str | None = None
        self._token: str | None = None
        #: What the token's worker names must start with; None until the cluster has said it.
        self.who_prefix: str | None = None
        if path := _path(given.tls_ca, CA_VARIABLE):
            # Comments between the certificates may be in any language.
            self.authorities = _read(path, "CA file").encode("ascii", "ignore").decode()
            try:
                tls_context(self.authorities)
            except (ssl.SSLError, ValueError):
                raise InvalidArgument(f"the CA file {path} has no valid PEM certificate") from None
        if given.token is not None:
            self._token = _token(given.token, "a token must be")
        elif path := _path(given.token_file, TOKEN_VARIABLE):
            self._token = _token(_read(path, "token file"), f"the token file {path} must contain")

    @property
    def has_token(self) -> bool:
        return self._token is not None

    @property
    def needs_tls(self) -> bool:
        return self.has_token or self.authorities is not None

    def headers(self, others: dict[str, str]) -> dict[str, str]:
        return others if self._token is None else {**others, "Authorization": f"Bearer {self._token}"}


@functools.lru_cache(maxsize=16)
def tls_context(authorities: str | None, checks_host: bool = True) -> ssl.SSLContext:
    if authorities == "":
        # The default context would trust the system's instead.
        raise ValueError("no authorities")
    context = ssl.create_default_context(cadata=authorities)
    context.check_hostname = checks_host
    return context


def tls_reason(error: ssl.SSLError) -> str:
    """One line, without OpenSSL's codes."""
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


def _read(path: str, what: str) -> str:
    try:
        with open(path, "rb") as file:
            data = file.read(_MOST_BYTES)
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
