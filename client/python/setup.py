"""Takes the version and the C declarations from the repository, so that neither is written twice."""

import os
import re
import shlex
import subprocess
from pathlib import Path

from setuptools import setup
from setuptools.command.build_py import build_py

ROOT = Path(__file__).resolve().parent.parent.parent
INCLUDES = [ROOT / "client/include", ROOT / "coord/include"]
SOURCE = """
#include <sherd/sherd.h>
enum { KEY_MAX = SHERD_KEY_MAX, VALUE_MAX = SHERD_VALUE_MAX };
"""


def read_version():
    if not all(folder.is_dir() for folder in INCLUDES):
        raise SystemExit("this package is built inside sherd's repository, whose headers it needs")
    return re.search(r"project\(sherd VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]


def read_declarations():
    """Returns SOURCE after the preprocessor, without what the system's headers declare."""
    command = shlex.split(os.environ.get("CC", "cc")) + ["-E", "-xc", "-std=c11", "-"]
    command += ["-D__attribute__(x)="] + [f"-I{folder}" for folder in INCLUDES]
    output = subprocess.run(command, input=SOURCE, stdout=subprocess.PIPE, text=True, check=True)
    lines, is_ours = [], False
    for line in output.stdout.splitlines():
        if marker := re.match(r'# \d+ "(.*)"', line):
            is_ours = re.search(r"^<stdin>$|/include/sherd/\w+\.h$", marker[1])
        elif is_ours and line.strip():
            lines.append(line)
    return "\n".join(lines)


class BuildWithDeclarations(build_py):
    def run(self):
        super().run()
        Path(self.build_lib, "sherd/_declarations.py").write_text(
            f"VERSION = {read_version()!r}\nDECLARATIONS = {read_declarations()!r}\n"
        )


setup(version=read_version(), cmdclass={"build_py": BuildWithDeclarations})
