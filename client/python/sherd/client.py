"""The client: single keys, many keys and scans, and the way to transactions and streams."""

import io
import random
import time
import weakref
from collections.abc import Mapping

from . import _batches
from ._native import copy_bytes, ffi, lib, new_outcome, to_buffer, to_key, to_ms, to_string
from ._native import to_ttl_ms, view
from ._session import Session
from .errors import Conflict, NotFound, check_outcome, check_result
from .streams import Reader, TextWriter, Writer
from .transaction import Transaction

_PAGE_KEYS = 1000


class _Page:
    def __init__(self):
        self.keys = []
        self.error = None


def _keep_error(_class, error, traceback):
    """An exception cannot pass through C. KeyboardInterrupt may come before the callback's body."""
    ffi.from_handle(traceback.tb_frame.f_locals["context"]).error = error


@ffi.callback("_Bool(void *, const struct sherd_scanned *)", error=False, onerror=_keep_error)
def _add_key(context, scanned):
    keys = ffi.from_handle(context).keys
    keys.append(copy_bytes(scanned.key))
    return len(keys) < _PAGE_KEYS


class Client:
    """A connection to one namespace of a cluster. Threads may share it, and then take turns.

    `seeds` is "tcp://HOST:PORT,..." or a list of endpoints; `conf` and `credential` are paths. Keys and
    values are bytes-like, or str for UTF-8. Durations are seconds or timedeltas.
    """

    def __init__(self, seeds=None, *, conf=None, credential=None, namespace=None, timeout=None):
        if seeds is not None and not isinstance(seeds, (str, bytes)):
            seeds = ",".join(seeds)
        given = {"seeds": seeds, "conf": conf, "credential": credential, "ns": namespace}
        strings = {name: to_string(text) for name, text in given.items()}
        options = ffi.new("struct sherd_options *", {**strings, "timeout_ms": to_ms(timeout)})
        out, error = ffi.new("struct sherd_client **"), ffi.new("char[2048]")
        rc = lib.sherd_open(options, out, error, len(error))
        check_result(rc, ffi.string(error).decode(errors="replace"))
        self._session = Session(out[0])
        weakref.finalize(self, self._session.close)

    def close(self):
        """Waits for a call in another thread, and discards open transactions and uploads."""
        self._session.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def __reduce__(self):
        raise TypeError("a client cannot be copied or pickled; open another")

    def _run(self, kind, key, value=b"", ttl_ms=0, allowed=()):
        """Returns the outcome, which is OK or one of `allowed`, and the bytes of the result."""
        key, value = to_key(key), to_buffer(value)
        op = ffi.new(
            "struct sherd_op *",
            {"kind": kind, "key": view(key), "value": view(value), "ttl_ms": ttl_ms},
        )
        with self._session.use() as client:
            try:
                check_result(lib.sherd_run(client, op))
                if op.outcome not in allowed:
                    self._session.check(op.outcome)
                return op.outcome, copy_bytes(op.result) if op.result.data else b""
            finally:
                lib.sherd_value_fini(ffi.addressof(op, "result"))

    def get(self, key, default=None):
        """Returns the value as bytes, whatever its size, or `default` if there is none."""
        allowed = (lib.SHERD_NOT_FOUND, lib.SHERD_TOO_BIG)
        outcome, value = self._run(lib.SHERD_OP_GET, key, allowed=allowed)
        if outcome != lib.SHERD_TOO_BIG:
            return value if outcome == lib.SHERD_OK else default
        try:
            with self.open(key) as reader:
                return reader.read(reader.raw.size)
        except NotFound:
            return default

    def set(self, key, value, *, ttl=None):
        """Stores a value of any size. `ttl` is None for the namespace's, or math.inf for none."""
        value = ffi.buffer(to_buffer(value))
        if len(value) <= lib.VALUE_MAX:
            self._run(lib.SHERD_OP_SET, key, value, to_ttl_ms(ttl))
            return
        with self.open(key, "wb", ttl=ttl, size=len(value)) as writer:
            writer.write(value)

    def delete(self, key):
        """Deletes the value, if there is one."""
        outcome, _ = self._run(lib.SHERD_OP_DELETE, key, allowed=(lib.SHERD_FULL,))
        if outcome == lib.SHERD_FULL:  # unlike DELETE, this needs no space
            self._run(lib.SHERD_OP_REMOVE, key, allowed=(lib.SHERD_NOT_FOUND,))

    def get_many(self, keys, default=None):
        """Returns a list with what get() returns for each key. The reads are no snapshot."""
        values = []
        for batch in _batches.split(_batches.without_values(keys)):
            results = _batches.run(self._session, lib.SHERD_OP_GET, batch)
            for (key, _), (outcome, value) in zip(batch, results):
                if outcome == lib.SHERD_NOT_FOUND:
                    value = default
                elif outcome != lib.SHERD_OK:  # large, or late among many; else get() raises
                    value = self.get(ffi.buffer(key), default)
                values.append(value)
        return values

    def set_many(self, items, *, ttl=None):
        """Stores a mapping, or pairs of a key and a value. After an error, some may be stored."""
        ttl_ms = to_ttl_ms(ttl)
        for batch in _batches.split(items.items() if isinstance(items, Mapping) else items):
            key, value = batch[0]
            if len(value) > lib.VALUE_MAX:
                self.set(ffi.buffer(key), ffi.buffer(value), ttl=ttl)
            else:
                results = _batches.run(self._session, lib.SHERD_OP_SET, batch, ttl_ms)
                _batches.check(self._session, [outcome for outcome, _ in results])

    def delete_many(self, keys):
        """Deletes the values that there are. After an error, some may be deleted."""
        for batch in _batches.split(_batches.without_values(keys)):
            results = _batches.run(self._session, lib.SHERD_OP_DELETE, batch)
            outcomes = [outcome for outcome, _ in results]
            _batches.check(self._session, set(outcomes) - {lib.SHERD_FULL})
            for (key, _), outcome in zip(batch, outcomes):
                if outcome == lib.SHERD_FULL:
                    self.delete(ffi.buffer(key))

    def __contains__(self, key):
        outcome, _ = self._run(lib.SHERD_OP_LOOK, key, allowed=(lib.SHERD_NOT_FOUND,))
        return outcome == lib.SHERD_OK

    def scan(self, prefix=b"", *, after=b""):
        """Yields the keys that begin with `prefix`, as bytes. The loop may use the client."""
        is_lost = False
        while True:
            keys, outcome = self._scan_page(to_buffer(prefix), to_buffer(after))
            yield from keys
            is_lost = is_lost or outcome == lib.SHERD_LOST
            if outcome != lib.SHERD_LOST:
                check_outcome(outcome)
            if len(keys) < _PAGE_KEYS:
                break
            after = keys[-1]
        if is_lost:
            check_outcome(lib.SHERD_LOST)

    def _scan_page(self, prefix, after):
        page, outcome = _Page(), new_outcome()
        context = ffi.new_handle(page)
        options = ffi.new(
            "struct sherd_scan_options *", {"prefix": view(prefix), "after": view(after)}
        )
        with self._session.use() as client:
            rc = lib.sherd_scan_keys(client, options, _add_key, context, outcome)
        if page.error:
            raise page.error
        check_result(rc)
        return page.keys, outcome[0]

    def open(self, key, mode="rb", *, ttl=None, size=None, encoding="utf-8", newline=None):
        """Opens a value as a file, with the mode "rb", "wb", "r" or "w".

        What is written becomes the value when the file is closed. With the expected `size`, a value
        that cannot fit is refused early.
        """
        if mode not in ("rb", "wb", "r", "w", "rt", "wt"):
            raise ValueError(f"the mode must be 'rb', 'wb', 'r' or 'w', not {mode!r}")
        if mode[0] == "r":
            reader = io.BufferedReader(Reader(self, self._session, key))
            return reader if mode == "rb" else io.TextIOWrapper(reader, encoding, newline=newline)
        writer = Writer(self, self._session, key, ttl, size)
        return writer if mode == "wb" else TextWriter(writer, encoding, newline)

    def transaction(self, *, timeout=None):
        """Begins a transaction, which a `with` block commits at its end."""
        return Transaction(self, self._session, timeout)

    def transact(self, work, *, timeout=30):
        """Calls work(transaction), commits, and returns its result.

        After a Conflict it begins again, until `timeout` is over. So `work` must have no other
        effects.
        """
        deadline = time.monotonic() + to_ms(timeout) / 1000
        pause = 0.002
        while True:
            try:
                with self.transaction(timeout=timeout) as transaction:
                    return work(transaction)
            except Conflict:
                if time.monotonic() + pause >= deadline:
                    raise
            time.sleep(random.uniform(0, pause))
            pause = min(2 * pause, 0.2)
