"""A real bash and a real zsh, each at a terminal, complete command lines with the Tab key."""

import os
import pty
import re
import select
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

BUILD = Path(os.environ["SHERD_BUILD"]).resolve()
SHERD = BUILD / "client/cli/sherd"

# What is typed, and what the Tab key adds. The folder has photo.jpg, prod/ and "two words".
CASES = [
    ("sherd clu", "ster"),
    ("sherd cluster wi", "pe"),
    ("sherd ns cr", "eate"),
    ("sherd txn res", "olve"),
    ("sherd txn be", "gin"),
    ("sherd help user rot", "ate"),
    ("sherd completion z", "sh"),
    ("sherd --ns get --json clu", "ster"),
    ("sherd --seeds=tcp://a:1 user -n x tok", "en"),
    ("sherd --seeds tcp://a:1 expl", "ain"),
    ("sherd get k --ra", "nge"),
    ("sherd get k --cred", "ential"),
    ("sherd get k --tt", ""),
    ("sherd get -- --ra", ""),
    ("sherd get k --ns", ""),
    ("sherd user list --n", "ame"),
    ("sherd get ph", ""),
    ("sherd get clu", ""),
    ("sherd set k --file ph", "oto.jpg"),
    ("sherd set k --file=ph", "oto.jpg"),
    ("sherd set k --file tw", "o\\ words"),
    ("sherd set k --ttl ph", ""),
    ("sherd import prod ph", "oto.jpg"),
    ("sherd --dir p", "rod"),
    ("sherd cluster init --out p", "rod"),
    ("sherd ns create x --evict si", "eve"),
    ("sherd ns create x --kind=c", "ache"),
    ("sherd user add x --role w", "riter"),
    ("sherd-bench reb", "uild"),
    ("sherd-bench run -w wr", "ite"),
    ("sherd-bench run --wanted u", "niform"),
    ("sherd-bench codec --wan", ""),
    ("sherd-bench report p", "rod"),
    ("sherd-server --keeper-l", "ost"),
    ("sherd-server --config ph", "oto.jpg"),
    ("sherd-server --log-format j", "son"),
    ("sherd-gateway --memc", "ached"),
    ("sherd-gateway --dir p", "rod"),
]

# Each setup makes Ctrl-T print the line between << and >>, and clear it.
BASH = r"""bind -x '"\C-t": printf "<%s>\n" "<$READLINE_LINE>"; READLINE_LINE='"""
ZSH = (
    "autoload compinit; compinit -u -D; unsetopt auto_list; bindkey -e; "
    """show() { printf '<%s>\\n' "<$BUFFER>"; BUFFER=; }; zle -N show; bindkey '^T' show"""
)


class Completion(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.folder / "photo.jpg").touch()
        (self.folder / "two words").touch()
        (self.folder / "prod").mkdir()

    def start(self, shell):
        pid, self.terminal = pty.fork()
        if pid == 0:
            os.chdir(self.folder)
            variables = {"HOME": str(self.folder), "TERM": "vt100", "PS1": "ready> "}
            os.execvpe(shell[0], shell, os.environ | variables)
        self.addCleanup(os.close, self.terminal)
        self.addCleanup(os.waitpid, pid, 0)
        self.addCleanup(os.kill, pid, signal.SIGKILL)
        self.type("", "ready> ")

    def type(self, keys, pattern):
        """Types the keys, and waits for output that matches the pattern."""
        os.write(self.terminal, keys.encode())
        output = ""
        while not (match := re.search(pattern, output, re.S)):
            self.assertTrue(select.select([self.terminal], [], [], 60)[0], output)
            output += os.read(self.terminal, 65536).decode(errors="replace")
        return match

    def check(self, shell, setup, cases):
        self.start(shell)
        self.type(f"{setup}; echo $((6 * 7))done\n", "42done.*ready> ")
        for typed, added in cases:
            with self.subTest(typed=typed):
                line = self.type(f"{typed}\t\x14", "<<(.*)>>")[1]
                self.assertEqual(line.rstrip(" =/"), typed + added)

    def test_bash(self):
        self.check(["bash", "--norc"], f"{BASH}; source <('{SHERD}' completion bash)", CASES)

    def test_zsh(self):
        self.check(["zsh", "-f"], f"{ZSH}; source <('{SHERD}' completion zsh)", CASES)

    def test_zsh_loads_the_files_itself(self):
        self.check(["zsh", "-f"], f"fpath+=('{BUILD}/conf/manual/zsh'); {ZSH}", CASES[:2])

    def test_unknown_shell(self):
        done = subprocess.run([SHERD, "completion", "fish"], capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stdout), (2, ""))
        self.assertIn("bash or zsh", done.stderr)


if __name__ == "__main__":
    unittest.main()
