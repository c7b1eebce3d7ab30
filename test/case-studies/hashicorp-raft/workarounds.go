// By default, the adapter avoids the library's known bugs, so that a search needs no waiver and
// can find others. Each flag exposes one of them, and a program in plain/ confirms it.

package main

import (
	"flag"
	"math"
	"slices"

	"github.com/hashicorp/raft"
)

var (
	trailingLogs   = flag.Int("trailing-logs", -1, "set TrailingLogs, and leave snapshots to the library")
	fastHeartbeats = flag.Bool("fast-heartbeats", false, "handle heartbeats outside the main loop, as NetworkTransport does")
	anyTransfer    = flag.Bool("any-transfer", false, "allow several transfers of leadership in one term")
	anyVerify      = flag.Bool("any-verify", false, "serve every read by VerifyLeader")
)

// entriesToKeep is TrailingLogs for the next snapshot. A follower rejects for ever an append whose
// previous entry it has compacted, so only a leader compacts, and it keeps its last committed entry.
func (n *Node) entriesToKeep() uint64 {
	if *trailingLogs >= 0 {
		return uint64(*trailingLogs)
	}
	if !n.isLeader() || len(n.applied) == 0 {
		return math.MaxInt32
	}
	return n.raft.LastIndex() - n.raft.CommitIndex() + 1
}

// installSnapshot adds the rules of the Raft paper that the library lacks: a candidate yields to the
// sender, a log that contains the snapshot's last entry stays, and any other log is discarded.
func (n *Node) installSnapshot(m Message, request *raft.InstallSnapshotRequest) raft.RPCResponse {
	index, logs, term := request.LastLogIndex, n.disk.logs, n.raft.CurrentTerm()
	var entry raft.Log
	hasEntry := logs.GetLog(index, &entry) == nil && entry.Term == request.LastLogTerm
	isKnown := request.Term >= term && (hasEntry || index <= n.base())
	if isKnown || request.Term == term && n.raft.State() == raft.Candidate {
		// A heartbeat makes the library adopt the sender's term and leadership.
		n.transport.serve(Message{Request: &raft.AppendEntriesRequest{RPCHeader: request.RPCHeader, Term: request.Term}})
	}
	if isKnown {
		return raft.RPCResponse{Response: &raft.InstallSnapshotResponse{Term: request.Term, Success: true}}
	}
	last := must(logs.LastIndex())
	response := n.transport.serve(m)
	if response.Error != nil || !response.Response.(*raft.InstallSnapshotResponse).Success {
		return response
	}
	check(logs.DeleteRange(must(logs.FirstIndex()), last))
	if last >= index {
		// The library remembers the last of the discarded entries until it is opened again.
		n.stop()
		n.open()
	}
	return response
}

// restorePrevious stores the last entry of the snapshot once an append begins with it. The library
// looks for it in the log, unless it is the very last.
func (n *Node) restorePrevious(request *raft.AppendEntriesRequest) {
	logs := n.disk.logs
	for _, snapshot := range must(n.disk.snapshots.List()) {
		isMissing := logs.GetLog(snapshot.Index, &raft.Log{}) != nil
		if !isMissing || request.PrevLogEntry != snapshot.Index || len(request.Entries) == 0 {
			continue
		}
		// The store cannot prepend an entry, so it is filled again.
		entries := []*raft.Log{{Index: snapshot.Index, Term: snapshot.Term, Type: raft.LogNoop}}
		last := must(logs.LastIndex())
		for index := snapshot.Index + 1; index <= last; index++ {
			entry := new(raft.Log)
			check(logs.GetLog(index, entry))
			entries = append(entries, entry)
		}
		check(logs.DeleteRange(must(logs.FirstIndex()), last))
		check(logs.StoreLogs(entries))
	}
}

// mayTransfer allows one transfer per term. A second can block for ever, and with it all writes.
func (n *Node) mayTransfer() bool {
	return *anyTransfer || n.transferTerm != n.raft.CurrentTerm()
}

// trustsVerify reports whether VerifyLeader is sound now. It counts the responses to requests that were
// sent before the call, and those of servers without a vote.
func (n *Node) trustsVerify() bool {
	voters, learners := n.members()
	return *anyVerify || len(n.transport.waiting) == 0 && len(learners) == 0 && slices.Contains(voters, n.Name)
}
