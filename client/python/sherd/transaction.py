"""Transactions: many keys at once, or none."""

from ._native import copy_bytes, ffi, lib, new_outcome, new_value, to_buffer, to_key, to_ms
from ._native import to_ttl_ms, view
from .errors import check_result


class Transaction:
    """Made by Client.transaction(). Its writes stay in this process until the commit."""

    _part = None

    def __init__(self, client, session, timeout):
        self._client = client  # which must not be collected before this
        self._session = session
        out = ffi.new("struct sherd_txn **")
        with session.use() as handle:
            check_result(lib.sherd_txn_begin(handle, to_ms(timeout), out))
            self._part = session.adopt(out[0], lib.sherd_txn_end)

    def get(self, key, default=None):
        """Returns the value, or `default` if there is none. It sees the transaction's writes."""
        key, outcome, value = to_key(key), new_outcome(), new_value()
        with self._part.use() as txn:
            try:
                check_result(lib.sherd_txn_get(txn, view(key), outcome, value))
                if outcome[0] == lib.SHERD_NOT_FOUND:
                    return default
                self._session.check(outcome[0])
                return copy_bytes(value)
            finally:
                lib.sherd_value_fini(value)

    def set(self, key, value, *, ttl=None):
        key, value = to_key(key), to_buffer(value)
        with self._part.use() as txn:
            check_result(lib.sherd_txn_set(txn, view(key), view(value), to_ttl_ms(ttl)))

    def delete(self, key):
        key = to_key(key)
        with self._part.use() as txn:
            check_result(lib.sherd_txn_delete(txn, view(key)))

    def commit(self):
        """Applies all writes, or raises Conflict if a key that was read has changed. It ends the
        transaction either way."""
        outcome = new_outcome()
        with self._part.use() as txn:
            self._part.release()
            rc = lib.sherd_txn_commit(txn, outcome, ffi.NULL)
            self._session.check(lib.SHERD_UNCERTAIN if rc < 0 else outcome[0])

    def abort(self):
        """Ends the transaction. Unless it was committed, nothing changes."""
        if self._part:
            self._part.release()

    __del__ = abort

    def __enter__(self):
        return self

    def __exit__(self, error_class, *_):
        if error_class:
            self.abort()
        elif not self._part.is_released:
            self.commit()
