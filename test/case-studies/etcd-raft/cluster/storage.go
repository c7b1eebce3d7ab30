package main

import (
	"encoding/json"
	"math"
	"strconv"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

type Disk struct {
	*raft.MemoryStorage
	// A crash leaves only these and the snapshot, which is always synced.
	syncedState   *pb.HardState
	syncedEntries []*pb.Entry
	// ReadIndex needs a context that is unique, even across restarts.
	readCount int
}

// newDisk gives the first configuration to spare nodes too, because no entry contains it.
func newDisk(options Options) *Disk {
	disk := &Disk{MemoryStorage: raft.NewMemoryStorage()}
	ids, count := []uint64{1, 2, 3, 4, 5}, options.firstVoters
	first := State{Applied: []int{}, members: &pb.ConfState{Voters: ids[:count]}}
	if options.hasLearner && count < len(ids) {
		first.members.Learners = ids[count : count+1]
	}
	check(disk.ApplySnapshot(first.snapshot(0)))
	return disk
}

func (d *Disk) entries() []*pb.Entry {
	if first, last := must(d.FirstIndex()), must(d.LastIndex()); first <= last {
		return must(d.Entries(first, last+1, math.MaxUint64))
	}
	return nil
}

func (d *Disk) sync() {
	d.syncedState, _, _ = d.InitialState()
	d.syncedEntries = d.entries()
}

func (d *Disk) loseUnsynced() {
	snapshot := must(d.Snapshot())
	d.MemoryStorage = raft.NewMemoryStorage()
	check(d.ApplySnapshot(snapshot))
	check(d.Append(d.syncedEntries))
	if d.syncedState != nil {
		check(d.SetHardState(d.syncedState))
	}
}

// State is the state machine. Its exported fields are the data of a snapshot.
type State struct {
	Applied     []int
	ConfigIndex uint64
	index       uint64
	members     *pb.ConfState
}

func stateOf(snapshot *pb.Snapshot) State {
	state := State{index: snapshot.GetMetadata().GetIndex(), members: snapshot.GetMetadata().GetConfState()}
	check(json.Unmarshal(snapshot.GetData(), &state))
	return state
}

func (s *State) snapshot(term uint64) *pb.Snapshot {
	metadata := &pb.SnapshotMetadata{Index: new(s.index), Term: new(term), ConfState: s.members}
	return &pb.Snapshot{Data: must(json.Marshal(s)), Metadata: metadata}
}

// Storage sends the current state as a snapshot, as etcd does. A new member would reject the stored
// one, which does not name it.
type Storage struct {
	*Disk
	state *State
}

func (s Storage) Snapshot() (*pb.Snapshot, error) {
	return s.state.snapshot(must(s.Term(s.state.index))), nil
}

func (n *Node) persist(snapshot *pb.Snapshot, hardState *pb.HardState, entries []*pb.Entry, mustSync bool) {
	if !raft.IsEmptySnap(snapshot) {
		check(n.disk.ApplySnapshot(snapshot))
		n.State = stateOf(snapshot)
	}
	if !raft.IsEmptyHardState(hardState) {
		check(n.disk.SetHardState(hardState))
	}
	check(n.disk.Append(entries))
	if mustSync || !raft.IsEmptySnap(snapshot) {
		n.disk.sync()
	}
}

// valueOf returns 0 for a change of membership, and for the empty entry of a new leader.
func valueOf(entry *pb.Entry) int {
	if entry.GetType() != pb.EntryNormal || len(entry.GetData()) == 0 {
		return 0
	}
	return must(strconv.Atoi(string(entry.GetData())))
}

func (n *Node) apply(entries []*pb.Entry) {
	for _, entry := range entries {
		n.index = entry.GetIndex()
		if entry.GetType() == pb.EntryConfChangeV2 {
			change := &pb.ConfChangeV2{}
			check(proto.Unmarshal(entry.GetData(), change))
			n.members, n.ConfigIndex = n.raft.ApplyConfChange(change), n.index
		} else if value := valueOf(entry); value != 0 {
			n.Applied = append(n.Applied, value)
			if reply, isWaiting := n.writes[value]; isWaiting {
				reply.OK(nil)
			}
		}
	}
}

func (n *Node) flushOldest() bool {
	if len(n.toAppend) == 0 {
		return false
	}
	m := n.toAppend[0]
	n.toAppend = n.toAppend[1:]
	// Only a write that has responses needs to be durable.
	hardState := &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
	n.persist(m.GetSnapshot(), hardState, m.GetEntries(), len(m.GetResponses()) > 0)
	n.route(m.GetResponses())
	n.settle()
	return true
}

func (n *Node) flush() bool {
	count := len(n.toAppend)
	for range count {
		n.flushOldest()
	}
	return count > 0
}

func (n *Node) applyQueued() bool {
	queued := n.toApply
	n.toApply = nil
	for _, m := range queued {
		n.apply(m.GetEntries())
		n.route(m.GetResponses())
	}
	n.settle()
	return len(queued) > 0
}

func (n *Node) compact() bool {
	// A restart fails if the snapshot is ahead of the stored commit index.
	stored, _, _ := n.disk.InitialState()
	if n.index < must(n.disk.FirstIndex()) || n.index > stored.GetCommit() {
		return false
	}
	must(n.disk.CreateSnapshot(n.index, n.members, must(json.Marshal(n.State))))
	check(n.disk.Compact(n.index))
	n.disk.sync()
	return true
}
