"""Values of any size as file objects, in bounded memory. Client.open() makes them."""

import io
import operator

from ._native import ffi, lib, to_key, to_ttl_ms, view
from .errors import check_result


class Reader(io.RawIOBase):
    """Reads the value that the key had when it was opened. `size` is that value's."""

    _part = None

    def __init__(self, client, session, key):
        self._client = client  # which must not be collected before this
        self._session = session
        self._position = 0
        key = to_key(key)
        look, out = ffi.new("struct sherd_op *"), ffi.new("struct sherd_download **")
        with session.use() as handle:
            check_result(lib.sherd_get_begin(handle, view(key), look, out))
            lib.sherd_value_fini(ffi.addressof(look, "result"))
            session.check(look.outcome)
            self._part = session.adopt(out[0], lib.sherd_get_end)
        self.size = look.size

    def readable(self):
        return True

    def seekable(self):
        return True

    def readinto(self, buffer):
        target, got = ffi.from_buffer(buffer, require_writable=True), ffi.new("size_t *")
        with self._part.use() as download:
            if len(target) > 0:
                self._session.call(lib.sherd_get_read, download, target, len(target), got)
            self._position += got[0]
        return got[0]

    def readall(self):
        parts = []  # RawIOBase would ask for 8 KiB at a time
        while part := self.read(max(1, min(self.size - self._position, lib.VALUE_MAX))):
            parts.append(part)
        return b"".join(parts)

    def tell(self):
        return self._position

    def seek(self, offset, whence=io.SEEK_SET):
        with self._part.use() as download:
            bases = {io.SEEK_SET: 0, io.SEEK_CUR: self._position, io.SEEK_END: self.size}
            if whence not in bases or (position := bases[whence] + operator.index(offset)) < 0:
                raise ValueError(f"cannot seek to {offset} with whence={whence}")
            lib.sherd_get_seek(download, position)
            self._position = position
        return position

    def close(self):
        if self._part:
            self._part.release()
        super().close()


class _AllOrNothing:
    """Files close after an exception, and when they are collected. That must not store a part."""

    def __exit__(self, error_class, *_):
        if error_class:
            self.abort()
        else:
            self.close()

    def __del__(self):
        self.abort()


class Writer(_AllOrNothing, io.BufferedIOBase):
    """What is written becomes the value at close(). Until then the old value stays."""

    _part = None

    def __init__(self, client, session, key, ttl, size):
        self._client = client  # which must not be collected before this
        self._session = session
        self._position = 0
        key, out = to_key(key), ffi.new("struct sherd_upload **")
        with session.use() as handle:
            check_result(lib.sherd_put_begin(handle, view(key), to_ttl_ms(ttl), 0, out))
            self._part = session.adopt(out[0], lib.sherd_put_end)
            if size is not None:
                lib.sherd_put_expect(out[0], size)

    @property
    def closed(self):
        return not self._part or self._part.is_released

    def writable(self):
        return True

    def tell(self):
        return self._position

    def write(self, data):
        source = ffi.from_buffer(data)
        with self._part.use() as upload:
            # After a failure the library has ended the upload, and the commit fails too.
            self._session.call(lib.sherd_put_write, upload, view(source))
            self._position += len(source)
        return len(source)

    def close(self):
        """Commits the value, and raises if that fails."""
        if self.closed:
            return
        result = ffi.new("struct sherd_op *")
        try:
            with self._part.use() as upload:
                check_result(lib.sherd_put_commit(upload, result))
                self._session.check(result.outcome)
        finally:
            self.abort()

    def abort(self):
        """Closes the file without a commit."""
        if self._part:
            self._part.release()


class TextWriter(_AllOrNothing, io.TextIOWrapper):
    """A Writer for text."""

    def __init__(self, writer, encoding, newline):
        self._writer = writer
        super().__init__(writer, encoding, newline=newline)

    def abort(self):
        """Closes the file without a commit."""
        self._writer.abort()
