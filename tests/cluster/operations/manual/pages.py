"""The man pages render without warnings, and say what the programs' --help texts say."""

import os
import re
import subprocess
import unittest
from pathlib import Path

BUILD = Path(os.environ["SHERD_BUILD"]).resolve()
SHERD = BUILD / "client/cli/sherd"
BENCH = BUILD / "bench/sherd-bench"
DAEMONS = [BUILD / "server/sherd-server", BUILD / "client/gateway/sherd-gateway"]


def run(*words, **variables):
    """Returns the output of a program that must succeed without a complaint."""
    done = subprocess.run(words, capture_output=True, text=True, env=os.environ | variables)
    if done.returncode != 0 or done.stderr:
        raise AssertionError(f"{words} exited with {done.returncode}: {done.stderr}")
    return done.stdout


def render(page):
    path = BUILD / "conf/manual" / page
    return run("man", "--warnings", "--no-hyphenation", "-l", path, LC_ALL="C", MANWIDTH="80")


def squeeze(text):
    """Leaves out the white space, which depends on where lines are broken."""
    return "".join(text.split())


class Pages(unittest.TestCase):
    def assert_has_options(self, text, help_text):
        for option in re.findall(r"^ +(?:-\w, )?(--[a-z0-9-]+)", help_text, re.M):
            self.assertRegex(text, rf"(?m)^ +(-\w, )?{option}( |$)")

    def check_commands(self, program, page):
        text = render(page)
        overview = run(program, "--help")
        self.assert_has_options(text, overview)
        names = re.findall(r"^  ([a-z][a-z0-9]*(?: [a-z]+(?= |$))?)", overview, re.M)
        self.assertGreaterEqual(len(names), 10)
        for name in names:
            with self.subTest(command=name):
                section = re.search(rf"^   {name}\n(.*?)^ {{0,3}}\S", text, re.M | re.S)
                self.assertIsNotNone(section)
                words = ["help", *name.split()] if program == SHERD else [name, "--help"]
                help_text = re.sub(r"(?m)^  --help .*", "", run(program, *words))
                self.assert_has_options(section[1], help_text)
                self.assertIn(squeeze(help_text.split("\n\n")[-1]), squeeze(section[1]))
        return text

    def test_sherd(self):
        text = self.check_commands(SHERD, "sherd.1")
        codes = re.findall(r"^ +(\d)$", text.split("EXIT STATUS")[1], re.M)
        self.assertEqual(codes, list("01234567"))

    def test_bench(self):
        self.check_commands(BENCH, "sherd-bench.1")

    def test_daemons(self):
        for daemon in DAEMONS:
            with self.subTest(daemon=daemon.name):
                text = render(f"{daemon.name}.8")
                self.assert_has_options(text, run(daemon, "--help"))
                self.assertIn("SHERD_METRICS_PORT", text)

    def test_configuration(self):
        text = render("sherd.conf.5")
        sample = Path("conf/sherd.conf").read_text()
        settings = re.findall(r"^(?:# )?(\w+) = \S+$", sample, re.M)
        self.assertIn("state_dir", settings)
        for setting in settings:
            self.assertRegex(text, rf"(?m)^ {{7}}{setting} = ")

    def test_help_differs_by_command(self):
        for command, option, words in [
            ("set", "--ttl", "0: never"),
            ("user token", "--ttl", "at least 1s"),
            ("cluster up", "--max-memory", "1GiB"),
            ("cluster init", "--max-memory", "three quarters"),
            ("cluster init", "--out", "folder"),
        ]:
            self.assertRegex(run(SHERD, "help", *command.split()), rf"(?m)^  {option} .*{words}")


if __name__ == "__main__":
    unittest.main()
