"""Pipelining clients that never repeat a request, and that tell the three outcomes apart.

A reply is a value, a Refused (nothing changed) or UNKNOWN (it may take effect at any later time).
"""

import socket

import redis

TIMEOUT_S = 60
UNKNOWN = object()


class Refused(str):
    """The text of an error reply which promises that nothing changed."""


def outcome_of_error(text):
    return UNKNOWN if "uncertain" in text.lower() else Refused(text)


class Client:
    """Subclasses provide send(), read() and close(), and connect when they need to."""

    def pipeline(self, *requests):
        """Sends all requests at once, and yields each reply as soon as it has been read."""
        answered = 0
        try:
            self.send(requests)
            for _ in requests:
                reply = self.read()
                answered += 1
                yield reply
        except (ConnectionError, redis.ConnectionError):
            self.close()
            yield from [UNKNOWN] * (len(requests) - answered)

    def call(self, *request):
        (reply,) = self.pipeline(request)
        return reply


class RedisClient(Client):
    def __init__(self, port):
        self.connection = redis.Connection(
            "127.0.0.1", port, socket_timeout=TIMEOUT_S, decode_responses=True
        )

    def send(self, requests):
        self.connection.send_packed_command(self.connection.pack_commands(requests))

    def read(self):
        try:
            return self.connection.read_response()
        except redis.ResponseError as error:
            return outcome_of_error(str(error))

    def close(self):
        self.connection.disconnect()


class MemcachedClient(Client):
    """A request is (command, key) or (command, key, value). A miss of `get` gives None."""

    def __init__(self, port):
        self.port = port
        self.stream = None

    def send(self, requests):
        if self.stream is None:
            with socket.create_connection(("127.0.0.1", self.port), TIMEOUT_S) as connection:
                self.stream = connection.makefile("rw", newline="\r\n")
        for command, key, *value in requests:
            data = f" 0 0 {len(str(value[0]))}\n{value[0]}" if value else ""
            self.stream.write(f"{command} {key}{data}\n")
        self.stream.flush()

    def read_line(self):
        line = self.stream.readline()
        if not line.endswith("\r\n"):
            raise ConnectionError("the gateway closed the connection")
        return line[:-2]

    def read(self):
        line = self.read_line()
        if line.startswith("SERVER_ERROR"):
            return outcome_of_error(line)
        if not line.startswith("VALUE "):
            return None if line == "END" else line
        value = self.read_line()
        assert self.read_line() == "END"
        return value

    def close(self):
        if self.stream is not None:
            self.stream.close()
        self.stream = None
