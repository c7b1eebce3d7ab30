"""Runs PySyncObj under `bisim fuzz`: python3 -B adapter.py LIBRARY [batch] [compact] [restart] [match]

LIBRARY is the folder in which a version of PySyncObj is installed.
  batch    A message carries at most two writes, as happens with large commands.
  compact  Nodes compact their logs, so that a follower may need a snapshot.
  restart  Nodes keep a journal on disk, and restart.
  match    The views show the leader's match indexes, which enables the rule MatchGrows.
"""

import functools
import logging
import os
import pickle
import sys
import tempfile

library, *options = sys.argv[1:]
templates = os.path.join(os.path.dirname(__file__), "../../../conformance/templates")
sys.path[:0] = [library, os.path.join(templates, "cluster/python/adapter")]

from bisim_cluster import serve
from pysyncobj import FAIL_REASON, SyncObj, SyncObjConf, replicated, syncobj
from pysyncobj.node import Node
from pysyncobj.transport import Transport

logging.disable(logging.CRITICAL)
# The clock stands still, and a timer fires when its deadline is moved into the past.
syncobj.monotonicTime = lambda: 0


class Store(SyncObj):
    def __init__(self, context):
        conf = SyncObjConf(autoTick=False, useFork=False)
        if "batch" in options:
            conf.appendEntriesBatchSizeBytes = 20
        if "restart" in options:
            if "folder" not in context.disk:
                context.disk["folder"] = tempfile.TemporaryDirectory()
            conf.journalFile = os.path.join(context.disk["folder"].name, "journal")
            conf.fullDumpFile = os.path.join(context.disk["folder"].name, "snapshot")
        # Attributes that are set before SyncObj.__init__ are left out of snapshots.
        self.wire = Transport(None, None, None)
        self.wire.send = lambda peer, message: context.send(peer.id, message) or True
        peers = [Node(name) for name in context.peers]
        super().__init__(Node(context.name), peers, conf, nodeClass=Node, transport=self.wire)
        self.items = []
        for peer in peers:
            self.wire._onNodeConnected(peer)
        self.doTick()

    @replicated
    def put(self, value):
        self.items.append(value)


def receive(node, sender, message):
    node.wire._onMessageReceived(Node(sender), message)
    node.doTick()


def reconnect(node, peer):
    node.wire._onNodeDisconnected(Node(peer))
    node.wire._onNodeConnected(Node(peer))


def expire(deadline, at_leader, node):
    if node._isLeader() != at_leader:
        return False
    setattr(node, "_SyncObj__" + deadline, -1)
    node.doTick()


def write(node, value, reply):
    if not node._isLeader():
        return False
    node.put(value, callback=lambda _, error: error == FAIL_REASON.SUCCESS and reply.ok())
    node.doTick()


def compact(node):
    # A compacted log retains the last two applied entries.
    if node.raftLastApplied <= node._SyncObj__raftLog[0][1] + 1:
        return False
    node.forceLogCompaction()
    node.doTick()
    node.doTick()


@functools.lru_cache(maxsize=1024)
def value_of(command):
    """A new leader's empty entry is a single byte."""
    return 0 if len(command) == 1 else pickle.loads(command[1:])[1][0]


def view(node):
    log = node._SyncObj__raftLog[:]
    state = {
        "term": node.raftCurrentTerm,
        "role": ["follower", "candidate", "leader"][node._SyncObj__raftState],
        "vote": node._SyncObj__votedForNodeId,
        "commit": node.raftCommitIndex,
        "base": log[0][1] - 1,
        "last": log[-1][1],
        "log": [{"term": term, "value": value_of(command)} for command, _, term in log],
        "applied": node.items,
    }
    if "match" in options:
        state["match"] = {peer.id: index for peer, index in node._SyncObj__raftMatchIndex.items()}
    return state


serve(
    "PySyncObj", Store, receive, view, network="fifo", rules="raft", write=write,
    timers={"heartbeat": functools.partial(expire, "newAppendEntriesTime", True)},
    timeouts={"election": functools.partial(expire, "raftElectionDeadline", False)},
    faults={"compact": compact} if "compact" in options else {},
    restarts="restart" in options, reconnect=reconnect, stop=Store.destroy,
)
