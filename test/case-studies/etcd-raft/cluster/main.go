// Runs etcd's Raft library under random schedules, with writes, ReadIndex reads, snapshots,
// compaction and restarts:
//
//	bisim fuzz --exec "go run -overlay overlay.json ./cluster" --reach SnapshotInstalled --reach EntryReplaced
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math"
	"slices"
	"strconv"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// The library numbers its nodes from 1, and uses 0 for none.
var names = []string{"a", "b", "c"}
var members = &pb.ConfState{Voters: []uint64{1, 2, 3}}

type Disk struct {
	*raft.MemoryStorage
	// ReadIndex needs a context that is unique, even across restarts.
	readCount int
}

type Node struct {
	Context[*pb.Message]
	raft         *raft.RawNode
	disk         *Disk
	applied      []int
	appliedIndex uint64
	writes       map[int]Reply
	reads        map[string]Reply
	// The reads that the leader has confirmed, and that wait for their index to be applied.
	confirmed []raft.ReadState
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func start(context Context[*pb.Message]) *Node {
	disk, isRestart := context.Disk["raft"].(*Disk)
	if !isRestart {
		disk = &Disk{MemoryStorage: raft.NewMemoryStorage()}
		metadata := &pb.SnapshotMetadata{ConfState: members}
		check(disk.ApplySnapshot(&pb.Snapshot{Data: []byte("[]"), Metadata: metadata}))
		context.Disk["raft"] = disk
	}
	n := &Node{Context: context, disk: disk, writes: map[int]Reply{}, reads: map[string]Reply{}}
	n.restore(must(disk.Snapshot()))
	n.raft = must(raft.NewRawNode(&raft.Config{
		ID:            uint64(slices.Index(names, n.Name) + 1),
		ElectionTick:  10,
		HeartbeatTick: 1,
		Storage:       disk,
		// About two entries, so that a backlog takes several messages.
		MaxSizePerMsg:   16,
		MaxInflightMsgs: 4,
		// The network duplicates messages, and Raft would append a forwarded proposal twice.
		DisableProposalForwarding: true,
		Logger:                    &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))
	n.settle()
	return n
}

func (n *Node) restore(snapshot *pb.Snapshot) {
	check(json.Unmarshal(snapshot.GetData(), &n.applied))
	n.appliedIndex = snapshot.GetMetadata().GetIndex()
}

// valueOf returns 0 for the empty entry of a new leader.
func valueOf(entry *pb.Entry) int {
	if len(entry.GetData()) == 0 {
		return 0
	}
	return must(strconv.Atoi(string(entry.GetData())))
}

// settle is the loop that the library requires of every application: persist, send, then apply.
// It returns whether there was anything to do.
func (n *Node) settle() bool {
	hasWork := n.raft.HasReady()
	for n.raft.HasReady() {
		ready := n.raft.Ready()
		if !raft.IsEmptySnap(ready.Snapshot) {
			check(n.disk.ApplySnapshot(ready.Snapshot))
			n.restore(ready.Snapshot)
		}
		if !raft.IsEmptyHardState(ready.HardState) {
			check(n.disk.SetHardState(ready.HardState))
		}
		check(n.disk.Append(ready.Entries))
		for _, m := range ready.Messages {
			n.Send(names[m.GetTo()-1], proto.CloneOf(m))
		}
		for _, entry := range ready.CommittedEntries {
			n.apply(entry)
		}
		n.confirmed = slices.DeleteFunc(append(n.confirmed, ready.ReadStates...), n.serveRead)
		n.raft.Advance(ready)
	}
	return hasWork
}

func (n *Node) apply(entry *pb.Entry) {
	n.appliedIndex = entry.GetIndex()
	if value := valueOf(entry); value != 0 {
		n.applied = append(n.applied, value)
		if reply, isWaiting := n.writes[value]; isWaiting {
			reply.OK(nil)
		}
	}
}

func (n *Node) serveRead(read raft.ReadState) (isDone bool) {
	if read.Index > n.appliedIndex {
		return false
	}
	if reply, isWaiting := n.reads[string(read.RequestCtx)]; isWaiting {
		delete(n.reads, string(read.RequestCtx))
		reply.OK(n.applied)
	}
	return true
}

func (n *Node) receive(_ string, m *pb.Message) {
	// The library changes a message that it forwards, and a duplicate may still be in transit.
	check(n.raft.Step(proto.CloneOf(m)))
	n.settle()
}

func (n *Node) isLeader() bool {
	return n.raft.BasicStatus().RaftState == raft.StateLeader
}

// Only a leader ticks, because the library's election timeout is random and cannot be seeded.
func (n *Node) heartbeat() bool {
	if n.isLeader() {
		n.raft.Tick()
	}
	return n.settle()
}

func (n *Node) campaign() bool {
	check(n.raft.Campaign())
	return n.settle()
}

// reportSnapshots does the transport's duty. Until then, a leader sends that follower no entries.
func (n *Node) reportSnapshots() (isReported bool) {
	n.raft.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
		if progress.State == tracker.StateSnapshot {
			n.raft.ReportSnapshot(id, raft.SnapshotFinish)
			isReported = true
		}
	})
	return n.settle() || isReported
}

func (n *Node) compact() bool {
	if n.appliedIndex < must(n.disk.FirstIndex()) {
		return false
	}
	must(n.disk.CreateSnapshot(n.appliedIndex, members, must(json.Marshal(n.applied))))
	check(n.disk.Compact(n.appliedIndex))
	return true
}

func (n *Node) write(value int, reply Reply) bool {
	err := n.raft.Propose([]byte(strconv.Itoa(value)))
	if errors.Is(err, raft.ErrProposalDropped) {
		return false
	}
	check(err)
	n.writes[value] = reply
	return n.settle()
}

func (n *Node) read(reply Reply) bool {
	if n.raft.BasicStatus().Lead == raft.None {
		return false
	}
	n.disk.readCount++
	context := fmt.Sprint(n.Name, n.disk.readCount)
	n.reads[context] = reply
	n.raft.ReadIndex([]byte(context))
	n.settle()
	return true
}

func (n *Node) view() any {
	status := n.raft.BasicStatus()
	first, last := must(n.disk.FirstIndex()), must(n.disk.LastIndex())
	entries := []map[string]any{}
	if first <= last {
		for _, entry := range must(n.disk.Entries(first, last+1, math.MaxUint64)) {
			entries = append(entries, map[string]any{"term": entry.GetTerm(), "value": valueOf(entry)})
		}
	}
	next, match := map[string]uint64{}, map[string]uint64{}
	view := map[string]any{
		"term": status.GetTerm(), "role": "follower", "vote": nil, "commit": status.GetCommit(),
		"base": first - 1, "log": entries, "applied": n.applied, "next": next, "match": match,
	}
	if status.GetVote() != raft.None {
		view["vote"] = names[status.GetVote()-1]
	}
	switch status.RaftState {
	case raft.StateCandidate:
		view["role"] = "candidate"
	case raft.StateLeader:
		view["role"] = "leader"
		n.raft.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
			next[names[id-1]], match[names[id-1]] = progress.Next, progress.Match
		})
	}
	return view
}

func main() {
	type handlers = map[string]func(*Node) bool
	Cluster[*Node, *pb.Message]{
		Name: "etcd-raft", Nodes: names, Network: "unordered", Rules: "raft", Restarts: true,
		Start: start, Receive: (*Node).receive, View: (*Node).view,
		Write: (*Node).write, Read: (*Node).read,
		Timers:   handlers{"heartbeat": (*Node).heartbeat, "snapshot-sent": (*Node).reportSnapshots},
		Timeouts: handlers{"election": (*Node).campaign},
		Faults:   handlers{"compact": (*Node).compact},
		Describe: func(m *pb.Message) string { return raft.DescribeMessage(m, nil) },
	}.Serve()
}
