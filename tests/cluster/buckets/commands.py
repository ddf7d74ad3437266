"""Runs the command line for the tests of this folder."""

import json
import os
import subprocess


def run(*words: str, data: bytes = b"") -> subprocess.CompletedProcess[bytes]:
    return subprocess.run([os.environ["SHERD"], *words], input=data, capture_output=True)


def sherd(*words: str, code: int = 0, data: bytes = b"") -> str:
    """Returns the output and the errors of a command that must exit with `code`."""
    result = run(*words, data=data)
    text = (result.stdout + result.stderr).decode(errors="replace")
    if result.returncode != code:
        raise AssertionError(f"exit code {result.returncode} of {words}: {text}")
    return text


def sherd_json(*words: str, code: int = 0) -> dict:
    result = run(*words, "--json")
    if result.returncode != code:
        raise AssertionError(f"exit code {result.returncode} of {words}: {result.stderr!r}")
    return dict(json.loads(result.stdout))
