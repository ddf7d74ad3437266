"""Owns the C handles: a client, and its transactions and streams.

The library allows one thread at a time in a client, and wants the other handles ended before it.
"""

import collections
import contextlib
import os
import threading

from ._native import ffi, lib, new_outcome
from .errors import check_outcome, check_result


class Session:
    def __init__(self, client):
        self._client = client
        self._pid = os.getpid()
        # A finalizer or a signal handler may run in the thread that holds the lock.
        self._lock = threading.RLock()
        self._is_busy = False
        self._is_closed = False
        self._parts = set()  # that have not been ended
        self._released = collections.deque()  # of those, the ones that wait for it

    @contextlib.contextmanager
    def use(self):
        """Yields the C client, for this thread alone."""
        if os.getpid() != self._pid:
            raise RuntimeError("the client belongs to the parent process; open another")
        with self._lock:
            if self._is_closed:
                raise ValueError("the client is closed")
            if self._is_busy:
                raise RuntimeError("the client was called from within one of its own calls")
            try:
                self._is_busy = True
                yield self._client
            finally:
                self._is_busy = False
                self._tidy()

    def call(self, function, *arguments):
        """Within use(): calls a function whose last parameter is the outcome, and checks that."""
        outcome = new_outcome()
        check_result(function(*arguments, outcome))
        self.check(outcome[0])

    def check(self, outcome):
        """Within use(): raises unless the outcome is OK."""
        check_outcome(outcome, self._client)

    def adopt(self, handle, end):
        """Within use(): takes over a handle that `end` frees."""
        part = Part(self, handle, end)
        self._parts.add(part)
        return part

    def release(self, part):
        """Ends the part now, or else after a call. It never waits for the lock."""
        self._released.append(part)
        if os.getpid() == self._pid and self._lock.acquire(blocking=False):
            try:
                self._tidy()
            finally:
                self._lock.release()

    def close(self):
        self._is_closed = True  # first, so that busy threads cannot keep this one waiting
        if os.getpid() == self._pid:
            with self._lock:
                self._tidy()

    def _tidy(self):
        if self._is_busy:
            return
        try:
            self._is_busy = True
            while self._released:
                self._end(self._released.popleft())
            if self._is_closed:
                for part in list(self._parts):
                    self._end(part)
                client, self._client = self._client, ffi.NULL
                lib.sherd_close(client)
        finally:
            self._is_busy = False

    def _end(self, part):
        if part in self._parts:
            self._parts.remove(part)
            part.end(part.handle)


class Part:
    """The handle of a transaction or a stream."""

    def __init__(self, session, handle, end):
        self.session, self.handle, self.end = session, handle, end
        self.is_released = False

    @contextlib.contextmanager
    def use(self):
        """Yields the handle, for this thread alone."""
        with self.session.use():
            if self.is_released:
                raise ValueError("the transaction or stream has ended")
            yield self.handle

    def release(self):
        if not self.is_released:
            self.is_released = True
            self.session.release(self)
