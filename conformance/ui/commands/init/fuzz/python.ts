// The Python example of `bisim init --fuzz`: the helper that speaks the protocol, and a small Raft.

import type { AdapterExample } from '../adapters/adapterExample.ts';

const helperSource = `"""Puts the nodes of a cluster under \`bisim fuzz --exec\`. It needs only the standard library.

All nodes live in this process. Bisim decides which message arrives and which timer fires next.
A handler returns False, and changes nothing, if its event does not apply to the node.
"""

import json
import pickle
import random
import sys
import traceback
from collections import namedtuple

# \`disk\` is a dict that survives a restart, and \`send(to, message)\` hands a message to Bisim.
Context = namedtuple("Context", "name peers disk send")
# \`ok(result=None)\` acknowledges a call, and \`fail()\` promises that it has had no effect.
Reply = namedtuple("Reply", "ok fail")


def serve(name, start, receive, view, *, nodes=3, network="unordered", rules=None, timers={},
          timeouts={}, faults={}, write=None, read=None, restarts=False, reconnect=None,
          stop=None, tick_ms=None, on_time=None, converge=None):
    """Answers Bisim until it closes the input. See docs/bisim/fuzz.md for the arguments."""
    names = list("abcdefghi"[:nodes]) if isinstance(nodes, int) else list(nodes)
    running, disks, messages, sent, answers = {}, {}, [], [], []
    detail = False

    def send(to, message):
        # Pickling copies the message, as a real network would.
        sent.append({"to": to, "id": len(messages), **({"text": repr(message)} if detail else {})})
        messages.append(pickle.dumps(message))

    def reply_to(call):
        def ok(result=None):
            copy = list(result) if isinstance(result, (list, tuple)) else result
            answers.append({"id": call, "ok": True, "result": copy})

        return Reply(ok, lambda: answers.append({"id": call, "ok": False}))

    def shut_down(at):
        node = running.pop(at, None)
        if node is not None and stop:
            stop(node)
        sent.clear()
        answers.clear()

    def handle(request):
        nonlocal detail
        op, at = request["op"], request.get("node")
        if op == "hello":
            return {
                "version": 1, "name": name, "nodes": names, "network": network, "rules": rules,
                "timers": list(timers), "timeouts": list(timeouts), "faults": list(faults),
                "write": bool(write), "read": bool(read), "restarts": restarts,
                "reconnect": bool(reconnect), "tickMs": tick_ms, "converge": converge,
            }
        if op == "reset":
            for each in names:
                shut_down(each)
            disks.clear()
            messages.clear()
            random.seed(request["seed"])
            detail = request["detail"]
            return {}
        node, result = running.get(at), None
        if op == "start":
            shut_down(at)
            peers = [each for each in names if each != at]
            node = running[at] = start(Context(at, peers, disks.setdefault(at, {}), send))
        elif op == "deliver":
            receive(node, request["from"], pickle.loads(messages[request["id"]]))
        elif op == "timer":
            result = {**timers, **timeouts}[request["name"]](node)
        elif op == "fault":
            result = faults[request["name"]](node)
        elif op == "write":
            result = write(node, request["value"], reply_to(request["id"]))
        elif op == "read":
            result = read(node, reply_to(request["id"]))
        elif op == "reconnect":
            reconnect(node, request["peer"])
        elif op == "time" and on_time:
            on_time(node, request["nowMs"])
        if result is False and not sent and not answers:
            return {"skipped": True}
        return {"view": view(node), "sent": sent, "answers": answers}

    for line in sys.stdin:
        sent.clear()
        answers.clear()
        try:
            text = json.dumps(handle(json.loads(line)))
        except Exception:
            text = json.dumps({"error": traceback.format_exc()})
        sys.stdout.write(f"@bisim {text}\\n")
        sys.stdout.flush()
    for each in names:
        shut_down(each)
`;

const mainSource = `"""A small Raft, which sends its whole log in every message.

Run it with: bisim fuzz --exec "python3 adapter/main.py"
"""

from types import SimpleNamespace

from bisim_cluster import serve


def is_up_to_date(a, b):
    """Whether log a is at least as recent as log b."""
    return (a[-1]["term"] if a else 0, len(a)) >= (b[-1]["term"] if b else 0, len(b))


class Replica:
    """The code under test. Replace it with your own nodes, or with a library."""

    def __init__(self, context):
        self.context = context
        # The state that survives a restart.
        self.saved = context.disk.setdefault("saved", SimpleNamespace(term=0, vote=None, log=[]))
        self.role, self.commit = "follower", 0
        self.voters, self.stored, self.waiting = set(), {}, {}

    def campaign(self):
        if self.role == "leader":
            return False
        self.enter_term(self.saved.term + 1)
        self.role, self.saved.vote = "candidate", self.context.name
        self.send("request", self.context.peers)

    def heartbeat(self):
        if self.role != "leader":
            return False
        self.send("append", self.context.peers)

    def write(self, value, reply):
        if self.role != "leader":
            return False
        self.waiting[value] = reply
        self.append(value)

    def receive(self, sender, message):
        saved, kind, log = self.saved, message["type"], message["log"]
        if message["term"] > saved.term:
            self.enter_term(message["term"])
        if message["term"] < saved.term:
            return
        if kind == "request":
            # To see a failure, delete the next line: a node that lacks a committed write can then lead.
            if not is_up_to_date(log, saved.log): return
            if saved.vote in (None, sender):
                saved.vote = sender
                self.send("grant", [sender])
        elif kind == "grant" and self.role == "candidate":
            self.voters.add(sender)
            if self.is_majority_with(len(self.voters)):
                self.role = "leader"
                # Entries of earlier terms are committed only together with one of this term.
                self.append(0)
        elif kind == "append":
            if is_up_to_date(log, saved.log):
                saved.log = log
            self.role, self.commit = "follower", max(self.commit, message["commit"])
            self.send("stored", [sender])
        elif kind == "stored" and self.role == "leader":
            self.stored[sender] = len(log)
            if self.is_majority_with(sum(length >= len(log) for length in self.stored.values())):
                for entry in log[self.commit:]:
                    self.commit += 1
                    if entry["value"] in self.waiting:
                        self.waiting.pop(entry["value"]).ok()

    def view(self):
        """The fields that the rules read. See docs/bisim/reference/rules.md."""
        applied = [entry["value"] for entry in self.saved.log[:self.commit] if entry["value"]]
        return {**vars(self.saved), "role": self.role, "commit": self.commit, "applied": applied}

    def enter_term(self, term):
        self.role, self.saved.term, self.saved.vote = "follower", term, None
        self.voters, self.stored = set(), {}

    def append(self, value):
        self.saved.log.append({"term": self.saved.term, "value": value})
        self.send("append", self.context.peers)

    def is_majority_with(self, peers):
        """Whether this node and so many of its peers are a majority."""
        return 2 * (peers + 1) > len(self.context.peers) + 1

    def send(self, kind, peers):
        message = {"type": kind, "term": self.saved.term, "log": self.saved.log, "commit": self.commit}
        for peer in peers:
            self.context.send(peer, message)


serve(
    "small-raft",
    start=Replica,
    receive=Replica.receive,
    view=Replica.view,
    nodes=3,
    network="unordered",
    rules="raft",
    restarts=True,
    timers={"heartbeat": Replica.heartbeat},
    timeouts={"election": Replica.campaign},
    write=Replica.write,
)
`;

export const fuzzProject: AdapterExample = {
  command: 'python3 adapter/main.py',
  files: { 'adapter/main.py': mainSource, 'adapter/bisim_cluster.py': helperSource },
};
