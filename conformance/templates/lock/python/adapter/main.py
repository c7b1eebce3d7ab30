"""Connects the lock to specs/Lock.tla: bisim replay specs/Lock.tla --exec "python3 adapter/main.py"."""

import json
import sys

from lock import Lock

# One entry for each action of the spec. It returns False if the action is not enabled.
ACTIONS = {
    "Ask": lambda lock, args: lock.ask(args["c"]),
    "Grant": lambda lock, args: lock.grant(),
    "GiveBack": lambda lock, args: lock.give_back(args["c"]),
}


def start(constants, initial):
    """Returns a new instance of the code under test."""
    return Lock()


def observe(lock):
    """Returns the values of the spec's variables."""
    return {"holder": lock.holder or "nobody", "line": lock.line}


# The rest is the protocol, which is the same for every spec.

encode = json.JSONEncoder(default=list).encode  # a set becomes an array


def reply(message):
    sys.stdout.write("@bisim " + encode(message) + "\n")


def serve():
    subject = None
    for line in sys.stdin:
        request = json.loads(line)
        if "bisim" in request:
            reply({"version": 1, "actions": list(ACTIONS)})
        if "start" in request:
            subject = start(request["constants"], request["start"])
            reply({"state": observe(subject)})
        for step in request.get("steps", ()):
            if ACTIONS[step["action"]](subject, step["args"]) is not False:
                reply({"state": observe(subject)})
            elif step.get("brief"):
                sys.stdout.write('@bisim {"refused":true}\n')
            else:
                reply({"refused": True, "state": observe(subject)})
        sys.stdout.flush()


if __name__ == "__main__":
    serve()
