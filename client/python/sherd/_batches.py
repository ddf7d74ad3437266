"""Operations on many keys, which are sent together and so share their round trips and syncs."""

from ._native import copy_bytes, ffi, lib, to_buffer, to_key, view
from .errors import check_result

# All operations of a batch have one deadline, so a batch must be small enough for a slow link.
_BATCH_KEYS = 512
_BATCH_BYTES = 4 << 20


def _snapshot(buffer):
    """Copies a buffer, because an iterator may reuse it before its batch is sent."""
    return ffi.from_buffer(ffi.buffer(buffer)[:])


def without_values(keys):
    if isinstance(keys, (str, bytes, bytearray, memoryview)):
        raise TypeError("expected an iterable of keys, not one key")
    return ((key, b"") for key in keys)


def split(items):
    """Yields lists of (key, value) as buffers. A value above VALUE_MAX is alone in its list."""
    batch, size = [], 0
    for key, value in items:
        key, value = _snapshot(to_key(key)), to_buffer(value)
        if batch and (len(batch) == _BATCH_KEYS or size + len(value) > _BATCH_BYTES):
            yield batch
            batch, size = [], 0
        if len(value) > lib.VALUE_MAX:
            yield [(key, value)]
            continue
        batch.append((key, _snapshot(value) if len(value) else value))
        size += len(value)
    if batch:
        yield batch


def run(session, kind, batch, ttl_ms=0):
    """Returns the outcome and the bytes of the result for each operation."""
    fields = [
        {"kind": kind, "key": view(key), "value": view(value), "ttl_ms": ttl_ms}
        for key, value in batch
    ]
    ops = ffi.new("struct sherd_op[]", fields)
    with session.use() as client:
        try:
            check_result(lib.sherd_run_all(client, ops, len(ops)))
            return [(op.outcome, copy_bytes(op.result) if op.result.data else b"") for op in ops]
        finally:
            for op in ops:
                lib.sherd_value_fini(ffi.addressof(op, "result"))


def check(session, outcomes):
    """Raises for a failed write. UNCERTAIN goes first: other errors promise no late effect."""
    with session.use():
        for outcome in sorted(set(outcomes), key=lambda outcome: outcome != lib.SHERD_UNCERTAIN):
            session.check(outcome)
