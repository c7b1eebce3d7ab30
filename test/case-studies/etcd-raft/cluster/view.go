package main

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

type Entry struct {
	Term   uint64 `json:"term"`
	Value  int    `json:"value"`
	Change bool   `json:"change,omitempty"`
}

func entriesOf(entries []*pb.Entry) []Entry {
	shown := make([]Entry, len(entries))
	for i, entry := range entries {
		shown[i] = Entry{entry.GetTerm(), valueOf(entry), entry.GetType() != pb.EntryNormal}
	}
	return shown
}

func nameOf(id uint64) any {
	if id == raft.None {
		return nil
	}
	return names[id-1]
}

func namesOf(ids map[uint64]struct{}) []any {
	list := []any{}
	for _, id := range slices.Sorted(maps.Keys(ids)) {
		list = append(list, nameOf(id))
	}
	return list
}

// unstable reads the part of the log that is only in memory, which the library does not export.
func unstable[T any](node *raft.RawNode, field string) T {
	log := reflect.ValueOf(node).Elem().FieldByName("raft").Elem().FieldByName("raftLog").Elem()
	return *(*T)(log.FieldByName("unstable").FieldByName(field).Addr().UnsafePointer())
}

func (n *Node) view() any {
	status := n.raft.Status()
	storedBase, stored := must(n.disk.FirstIndex())-1, entriesOf(n.disk.entries())
	syncedState, synced := n.disk.syncedState, entriesOf(n.disk.syncedEntries)
	base, entries, configIndex := storedBase, stored, n.ConfigIndex
	if n.isAsync {
		entries = entriesOf(unstable[[]*pb.Entry](n.raft, "entries"))
		if snapshot := unstable[*pb.Snapshot](n.raft, "snapshot"); snapshot != nil {
			base, configIndex = snapshot.GetMetadata().GetIndex(), stateOf(snapshot).ConfigIndex
		} else {
			entries = append(slices.Clone(stored[:unstable[uint64](n.raft, "offset")-1-base]), entries...)
		}
	}
	durable := map[string]any{"term": syncedState.GetTerm(), "vote": nameOf(syncedState.GetVote())}
	if base != storedBase || !slices.Equal(entries, synced) {
		durable["base"], durable["log"] = storedBase, synced
	}
	next, match := map[string]uint64{}, map[string]uint64{}
	for id, progress := range status.Progress {
		next[names[id-1]], match[names[id-1]] = progress.Next, progress.Match
	}
	return map[string]any{
		"term": status.GetTerm(), "vote": nameOf(status.GetVote()), "commit": status.GetCommit(),
		"role": strings.TrimPrefix(status.RaftState.String(), "State"),
		"base": base, "log": entries, "applied": n.Applied, "next": next, "match": match,
		"voters": namesOf(status.Config.Voters[0]), "outgoingVoters": namesOf(status.Config.Voters[1]),
		"learners": namesOf(status.Config.Learners), "configIndex": configIndex,
		"durable": durable,
	}
}
