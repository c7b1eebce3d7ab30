"""Two-phase commit. The benchmark appends the protocol code of `bisim init --language python`."""

import json
import sys


class TwoPhase:
    def __init__(self, managers):
        self.states = {rm: "working" for rm in managers}
        self.decision = "none"
        self.votes = set()
        self.msgs = []

    def prepare(self, args):
        if self.states[args["rm"]] != "working":
            return False
        self.states[args["rm"]] = "prepared"
        self.msgs.append({"type": "prepared", "rm": args["rm"]})

    def give_up(self, args):
        if self.states[args["rm"]] != "working":
            return False
        self.states[args["rm"]] = "aborted"

    def read_vote(self, args):
        if self.decision != "none" or args["m"]["type"] != "prepared":
            return False
        self.votes.add(args["m"]["rm"])

    def decide(self, decision):
        if self.decision != "none":
            return False
        self.decision = decision
        self.msgs.append({"type": decision})

    def obey(self, args):
        if args["m"]["type"] == "prepared":
            return False
        self.states[args["rm"]] = "committed" if args["m"]["type"] == "commit" else "aborted"


ACTIONS = {
    "Prepare": TwoPhase.prepare,
    "GiveUp": TwoPhase.give_up,
    "ReadVote": TwoPhase.read_vote,
    "Commit": lambda s, args: len(s.votes) == len(s.states) and s.decide("commit"),
    "Abort": lambda s, args: s.decide("abort"),
    "Obey": TwoPhase.obey,
}


def start(constants, initial):
    return TwoPhase(constants["RMs"])


def observe(s):
    return {"rmState": s.states, "decision": s.decision, "votes": s.votes, "msgs": s.msgs}
