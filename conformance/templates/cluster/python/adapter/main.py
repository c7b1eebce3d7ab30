"""A small Raft, which sends its whole log in every message.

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
        """The fields that the rules read. See docs/bisim/reference/fuzz.md."""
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
