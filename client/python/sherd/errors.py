"""The exceptions for the outcomes of operations, and for the library's error numbers."""

import errno
import os

from ._native import ffi, lib


class Error(Exception):
    """An operation has failed. `outcome` is the library's name for that, such as "NO_QUORUM"."""

    def __init__(self, message, outcome=None):
        super().__init__(message)
        self.outcome = outcome


class NotFound(Error, LookupError):
    """The key has no value."""


class Conflict(Error):
    """Something that was read has changed since. Nothing was written."""


class Uncertain(Error):
    """The write may or may not take effect, at most once."""


class Unavailable(Error):
    """Too few nodes answered in time. Nothing was written."""


class Denied(Error):
    """The credential is missing, revoked, or lacks the right."""


class Full(Error):
    """The nodes have no space for the value."""


class NoCredit(Error):
    """The namespace's tenant has too little credit for the write. Nothing was written."""


class Lost(Error):
    """More shards are lost than the code can rebuild."""


class TooBig(Error, ValueError):
    """A value or a transaction is larger than its limit."""


_CLASSES = {
    "NOT_FOUND": NotFound,
    "CONFLICT": Conflict,
    "UNCERTAIN": Uncertain,
    "NO_QUORUM": Unavailable,
    "NO_CLUSTER": Unavailable,
    "TIMEOUT": Unavailable,
    "DENIED": Denied,
    "FULL": Full,
    "NO_CREDIT": NoCredit,
    "LOST": Lost,
    "TOO_BIG": TooBig,
}


def check_outcome(outcome, client=None):
    """Raises unless the outcome is OK. `client` is the C handle, which knows why it is refused."""
    if outcome == lib.SHERD_OK:
        return
    name = ffi.string(lib.sherd_outcome_name(outcome)).decode()
    text = lib.sherd_outcome_text(outcome)
    if client and outcome in (lib.SHERD_DENIED, lib.SHERD_INCOMPATIBLE):
        text = lib.sherd_refusal_text(client) or text
    raise _CLASSES.get(name, Error)(f"{name}: {ffi.string(text).decode(errors='replace')}", name)


def check_result(rc, message=None):
    """Raises if `rc` is a negative errno."""
    if rc >= 0:
        return
    message = message or os.strerror(-rc)
    if -rc == errno.EMSGSIZE:
        check_outcome(lib.SHERD_TOO_BIG)
    if -rc == errno.E2BIG:
        raise TooBig("TOO_BIG: the transaction has too many keys or bytes", "TOO_BIG")
    if -rc == errno.ENOMEM:
        raise MemoryError(message)
    if -rc == errno.EINVAL:
        raise ValueError(message)
    raise OSError(-rc, message)
