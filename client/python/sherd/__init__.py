"""Client of sherd, an erasure-coded storage cluster and cache. The manual is docs/python.md."""

from ._declarations import VERSION as __version__
from .client import Client
from .errors import (
    Conflict, Denied, Error, Full, Lost, NoCredit, NotFound, TooBig, Unavailable, Uncertain,
)
from .transaction import Transaction

__all__ = [
    "Client", "Transaction", "Error", "Conflict", "Denied", "Full", "Lost", "NoCredit", "NotFound",
    "TooBig", "Unavailable", "Uncertain",
]
