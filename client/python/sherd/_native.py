"""Loads libsherd, and converts between Python's values and its own."""

import datetime
import math
import os
import re

import cffi

from ._declarations import DECLARATIONS, VERSION

ffi = cffi.FFI()
ffi.cdef(DECLARATIONS)
ffi.cdef("""
    struct dl_info { const char *path; void *base; const char *name; void *address; };
    int dladdr(const void *address, struct dl_info *info);
""")


def _load():
    major, minor, _ = VERSION.split(".", 2)
    try:
        library = ffi.dlopen(os.environ.get("SHERD_LIBRARY") or f"libsherd.so.{major}")
    except OSError as error:
        raise ImportError(f"install libsherd, or set SHERD_LIBRARY to its path: {error}") from None

    # Structs may change with the minor version, which only the name of the file tells.
    info = ffi.new("struct dl_info *")
    if library.dladdr(ffi.cast("void *", library.sherd_open), info):
        path = os.path.realpath(os.fsdecode(ffi.string(info.path)))
        found = re.search(r"\.so\.(\d+)\.(\d+)\.\d+$", path)
        if found and found.groups() != (major, minor):
            raise ImportError(f"this package is for libsherd {major}.{minor}, not for {path}")
    return library


lib = _load()


def to_buffer(value):
    """Returns the bytes of a str or a bytes-like object as a char[], which keeps them alive."""
    return ffi.from_buffer(value.encode() if isinstance(value, str) else value)


def to_key(key):
    buffer = to_buffer(key)
    if not 0 < len(buffer) <= lib.KEY_MAX or buffer[0] == b"\0":
        raise ValueError(f"a key has 1 to {lib.KEY_MAX} bytes, and the first is not zero")
    return buffer


def view(buffer):
    """Returns a struct sherd_bytes. It does not keep `buffer` alive."""
    return {"data": buffer, "size": len(buffer)}


def to_string(text):
    """Returns a str or a path as a C string, and None as NULL."""
    if text is None:
        return ffi.NULL
    encoded = os.fsencode(text)
    if b"\0" in encoded:
        raise ValueError("embedded null byte")
    return ffi.new("char[]", encoded)


def to_ms(duration, bits=32):
    """Returns seconds or a timedelta in milliseconds, and None as 0, the library's default."""
    if duration is None:
        return 0
    seconds = duration.total_seconds() if isinstance(duration, datetime.timedelta) else duration
    if not 0 < seconds < 2 ** (bits - 1) / 1000:
        raise ValueError(f"a duration must be positive and not too long, unlike {duration!r}")
    return math.ceil(seconds * 1000)


def to_ttl_ms(ttl):
    return 2**64 - 1 if ttl == math.inf else to_ms(ttl, bits=64)


def copy_bytes(source):
    """Copies the bytes of a struct sherd_bytes or a struct sherd_value."""
    return ffi.buffer(source.data, source.size)[:] if source.size else b""


def new_value():
    return ffi.new("struct sherd_value *")


def new_outcome():
    return ffi.new("enum sherd_outcome *")
