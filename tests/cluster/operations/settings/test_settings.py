"""Starts the daemons with options, variables and files, and checks which of them count."""
import json
import os
import socket
import subprocess
import unittest
from pathlib import Path

BUILD, WORK, PORT = Path(os.environ["SHERD_BUILD"]), Path(os.environ["WORK"]), int(os.environ["PORT"])
SERVER, GATEWAY = BUILD / "server/sherd-server", BUILD / "client/gateway/sherd-gateway"
NODE = dict(NODES=f"127.0.0.1:{PORT};zone=a;weight=2", KEEPER=f"tcp://127.0.0.1:{PORT + 1}",
            CODE="1+0", SELF="0", STORE="Memory")


def environment(variables):
    inherited = {k: v for k, v in os.environ.items() if not k.startswith("SHERD_")}
    return inherited | {f"SHERD_{name}": str(value) for name, value in variables.items()}


def run(*command, **variables):
    result = subprocess.run(command, env=environment(variables), capture_output=True, text=True,
                            timeout=60, check=False)
    return result.returncode, result.stdout + result.stderr


class Settings(unittest.TestCase):
    def start(self, program, **variables):
        """Returns the process and its notification socket, once it has said that it is ready."""
        path = WORK / f"{program.name}.notify"
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(path))
        manager.settimeout(60)
        process = self.enterContext(subprocess.Popen(
            [program], env=environment(variables) | {"NOTIFY_SOCKET": str(path)},
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        while not manager.recv(4096).startswith(b"READY=1\nSTATUS="):
            pass
        return process, manager

    def test_a_cluster_runs_from_the_environment_alone(self):
        server = self.start(SERVER, **NODE, KEEPER_DIR=WORK / "keeper", INIT="Yes", SYNC="",
                            MAX_MEMORY='"64 MiB"\r', LOG_FORMAT="JSON", METRICS_PORT=PORT + 2)
        for port in PORT, PORT + 2:
            socket.create_connection(("127.0.0.1", port)).close()
        gateway = self.start(GATEWAY, NODES=NODE["NODES"], LOG_FORMAT="json",
                             REDIS=f"127.0.0.1:{PORT + 3}, 127.0.0.1:{PORT + 4}")
        for port, request, reply in ((PORT + 3, b"SET a b\r\n", b"+OK\r\n"),
                                     (PORT + 4, b"GET a\r\n", b"$1\r\nb\r\n")):
            with socket.create_connection(("127.0.0.1", port), 60) as client:
                client.sendall(request)
                self.assertEqual(client.recv(100), reply)
        for process, manager in gateway, server:
            process.terminate()
            self.assertIn(b"STOPPING=1", manager.recv(4096))
            lines = process.communicate(timeout=60)[1].splitlines()
            self.assertEqual(process.returncode, 0)
            self.assertTrue(lines)
            for line in lines:
                self.assertEqual(list(json.loads(line)), ["time", "level", "name", "message"])

    def test_the_command_line_wins_over_the_environment_and_that_over_the_file(self):
        conf = WORK / "exposed.conf"  # -n only checks it, so nothing listens there
        conf.write_text('code = "1+0" store = memory node 0 { endpoint = "tcp://0.0.0.0:1" }\n')
        self.assertEqual(run(SERVER, "-n", CONFIG=conf)[0], 2)
        self.assertEqual(run(SERVER, "-n", CONFIG=conf, SECURITY="none"), (0, ""))
        self.assertEqual(run(SERVER, "-n", CONFIG=conf, NODES="127.0.0.1:1"), (0, ""))
        self.assertEqual(run(SERVER, "-n", "--self", "0", **NODE | {"SELF": "5"}), (0, ""))
        self.assertIn("cluster.conf", run(GATEWAY, "--dir", WORK, CONF=conf, SEEDS="x")[1])

    def test_a_bad_value_is_reported_with_its_variable(self):
        cases = dict(SELF="1", CODE="4+2", NODES="a:1,a:1", MAX_MEMORY="lots", INIT="maybe",
                     METRICS_PORT="65536", METRICS_ADDRESS="127.0.0.1:80", LOG="loud",
                     CREDENTIAL=WORK / "missing")
        for name, value in cases.items():
            code, text = run(SERVER, "-n", **NODE | {name: value})
            self.assertEqual(code, 2, name)
            self.assertIn(f"SHERD_{name}", text)
        code, text = run(GATEWAY, THREADS="many")
        self.assertEqual(code, 2)
        self.assertIn("SHERD_THREADS must be", text)

    def test_the_variables_of_an_administrator_do_not_affect_a_server(self):
        folder = WORK / "secure"
        sherd = BUILD / "client/cli/sherd"
        self.addCleanup(run, sherd, "cluster", "down", "--purge", "--dir", folder)
        self.assertEqual(run(sherd, "cluster", "up", "--secure", "--nodes", "1", "--code", "1+0",
                             "--dir", folder, "--base-port", str(PORT + 10))[0], 0)
        code, text = run(SERVER, "-n", "-c", folder / "node-0.conf", CONF="/nonexistent",
                         CREDENTIAL=folder / "admin.key")
        self.assertEqual(code, 0)
        self.assertIn("SHERD_CREDENTIAL is ignored", text)

    def test_every_option_and_setting_has_a_variable(self):
        example = Path(__file__).parents[4] / "conf/sherd.conf"
        words = (line.lstrip("# ").split() for line in example.read_text().splitlines())
        settings = {f"SHERD_{w[0].upper()}" for w in words if len(w) == 3 and w[1] == "="}
        for program in SERVER, GATEWAY:
            listing = json.loads(run(program, "--list-options")[1])
            without = {o["name"] for o in listing["options"] if not o["variable"]}
            actions = {"help", "version", "list-options", "check"}
            # The environment must not choose a program for the gateway to run.
            self.assertLessEqual(without, actions | {"local-dir", "local-sherd"})
            variables = {o["variable"] for o in listing["options"]} | set(listing["variables"])
            self.assertLessEqual(settings, variables)

    def test_a_typing_mistake_is_pointed_out_without_its_value(self):
        code, text = run(SERVER, "-n", **NODE, JWT_SECERT="hidden")
        self.assertEqual(code, 0)
        self.assertIn("did you mean SHERD_JWT_SECRET?", text)
        self.assertNotIn("hidden", text)
        self.assertEqual(run(SERVER, "-n", **NODE, JWT_SECERT="x", LOG="Error"), (0, ""))

    def test_no_bytes_break_a_line_of_the_log(self):
        name = os.fsdecode(b'a\n"\\\xff\xc3\xa9\xe2\x80\xa8')
        message = json.loads(run(SERVER, "-c", name, LOG_FORMAT="json")[1])["message"]
        self.assertIn('"\\\\xff\u00e9\\xe2\\x80\\xa8', message)
        json.loads(run(GATEWAY, THREADS="\x01" * 3000, LOG_FORMAT="json")[1])
        text = run(GATEWAY, SEEDS=f"tcp://127.0.0.1:{PORT}", REDIS="a\nforged")[1]
        self.assertIn("a\\x0aforged", text)


unittest.main()
