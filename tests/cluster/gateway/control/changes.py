"""One request for each route that changes the cluster, and what shows that none has had effect."""
import json

from api import sherd

CHANGES = [
    ("PUT", "/v1/namespaces/new", {}),
    ("PATCH", "/v1/namespaces/default", {"quota": "1MiB"}),
    ("DELETE", "/v1/namespaces/default", None),
    ("PUT", "/v1/settings/scrub_rate", {"value": "3MiB"}),
    ("DELETE", "/v1/settings/scrub_rate", None),
    *[("POST", "/v1/nodes/1/" + verb, None)
      for verb in ("drain", "activate", "stop", "kill", "start")],
    ("POST", "/v1/rebalance/resume", None),
    ("POST", "/v1/rebalance/pause", None),
    ("PUT", "/pools/new", {"nodes": "0"}),
    ("PATCH", "/pools/default", {"policy": "random"}),
    ("DELETE", "/pools/default", None),
]

FOREIGN_PAGES = [{"Origin": "http://example.invalid"}, {"Origin": "http://127.0.0.1:1"},
                 {"Origin": "null"}, {"Sec-Fetch-Site": "cross-site"},
                 {"Sec-Fetch-Site": "same-site"}]


def shown(*command):
    """What the command line prints, without what it adds to every reply."""
    reply = json.loads(sherd(*command, "--json"))
    return {name: value for name, value in reply.items() if name not in ("outcome", "exit_code")}


def state():
    return (shown("ns", "list"), shown("config", "list"), shown("rebalance", "status")["paused"],
            [(node["state"], node["up"]) for node in shown("node", "list")["nodes"]],
            [(pool["name"], pool["policy"]) for pool in shown("pool", "list")["pools"]])
