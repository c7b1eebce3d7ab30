// Runs etcd's Raft library under random schedules, with writes, ReadIndex reads, changes of
// membership, transfers of leadership, snapshots, asynchronous storage and restarts:
//
//	bisim fuzz --exec "go run -overlay overlay.json ./cluster" --reach SnapshotInstalled --reach EntryReplaced
package main

import (
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"slices"
	"strconv"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

const electionTicks = 10

// The library numbers its nodes from 1, and uses 0 for none.
var names = []string{"a", "b", "c", "d", "e"}

func idOf(name string) uint64 { return uint64(slices.Index(names, name) + 1) }

// Options are chosen for each run.
type Options struct {
	firstVoters, votersMin, messageBytes, inFlightMax, uncommittedBytes int
	hasPreVote, checksQuorum, isAsync, leavesJoint                      bool
	compactsOften, doubtsSnapshots, hasLearner                          bool
}

func optionsOf(seed int64) Options {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	pick := func(choices ...int) int { return choices[random.IntN(len(choices))] }
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	// An entry has about 8 bytes, so a backlog usually takes several messages.
	return Options{
		firstVoters: pick(3, 3, 3, 4, 5), votersMin: pick(1, 2, 3, 3), messageBytes: pick(1, 16, 256), inFlightMax: pick(1, 4, 4),
		hasPreVote: oneIn(2), checksQuorum: oneIn(2), isAsync: oneIn(3), leavesJoint: oneIn(2),
		compactsOften: oneIn(3), doubtsSnapshots: oneIn(2), hasLearner: oneIn(3), uncommittedBytes: pick(3, 24, 24),
	}
}

type Node struct {
	Context[*pb.Message]
	Options
	State
	raft   *raft.RawNode
	disk   *Disk
	writes map[int]Reply
	reads  map[string]Reply
	// The reads that the leader has confirmed, and that wait for their index to be applied.
	confirmed []raft.ReadState
	// The work for the two threads of asynchronous storage.
	toAppend, toApply []*pb.Message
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
	n := &Node{Context: context, Options: optionsOf(context.Seed), writes: map[int]Reply{}, reads: map[string]Reply{}}
	if n.Disk["raft"] == nil {
		n.Disk["raft"] = newDisk(n.Options)
	}
	n.disk = n.Disk["raft"].(*Disk)
	n.disk.loseUnsynced()
	n.State = stateOf(must(n.disk.Snapshot()))
	n.raft = must(raft.NewRawNode(&raft.Config{
		ID: idOf(n.Name), ElectionTick: electionTicks, HeartbeatTick: 1, Storage: Storage{n.disk, &n.State},
		MaxSizePerMsg: uint64(n.messageBytes), MaxInflightMsgs: n.inFlightMax, MaxUncommittedEntriesSize: uint64(n.uncommittedBytes),
		PreVote: n.hasPreVote, CheckQuorum: n.checksQuorum, AsyncStorageWrites: n.isAsync,
		// Otherwise the application would have to stop a leader that is removed.
		StepDownOnRemoval: true,
		// The network duplicates messages, and Raft would append a forwarded proposal twice.
		DisableProposalForwarding: true,
		Logger:                    &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))
	n.settle()
	return n
}

// settle is the loop that the library requires of every application: persist, send, then apply.
// It returns whether there was anything to do.
func (n *Node) settle() bool {
	hasWork := n.raft.HasReady()
	for n.raft.HasReady() {
		ready := n.raft.Ready()
		if !n.isAsync {
			n.persist(ready.Snapshot, ready.HardState, ready.Entries, ready.MustSync)
		}
		n.route(ready.Messages)
		if !n.isAsync {
			n.apply(ready.CommittedEntries)
			n.raft.Advance(ready)
		}
		n.confirmed = append(n.confirmed, ready.ReadStates...)
	}
	n.confirmed = slices.DeleteFunc(n.confirmed, n.serveRead)
	return hasWork
}

func (n *Node) route(messages []*pb.Message) {
	for _, m := range messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			n.toAppend = append(n.toAppend, m)
		case raft.LocalApplyThread:
			n.toApply = append(n.toApply, m)
		case idOf(n.Name):
			n.step(m)
		default:
			n.Send(names[m.GetTo()-1], proto.CloneOf(m))
		}
	}
}

func (n *Node) step(m *pb.Message) {
	// A response may come from a node that has been removed since.
	if err := n.raft.Step(m); !errors.Is(err, raft.ErrStepPeerNotFound) {
		check(err)
	}
}

func (n *Node) serveRead(read raft.ReadState) (isDone bool) {
	if read.Index > n.index {
		return false
	}
	if reply, isWaiting := n.reads[string(read.RequestCtx)]; isWaiting {
		delete(n.reads, string(read.RequestCtx))
		reply.OK(n.Applied)
	}
	return true
}

func (n *Node) receive(_ string, m *pb.Message) {
	// A snapshot replaces the configuration at once, so no older change may be applied after it.
	for m.GetType() == pb.MsgSnap && n.applyQueued() {
	}
	// The library changes a message that it forwards, and a duplicate may still be in transit.
	n.step(proto.CloneOf(m))
	n.settle()
}

func (n *Node) isLeader() bool {
	return n.raft.BasicStatus().RaftState == raft.StateLeader
}

func (n *Node) heartbeat() bool {
	if !n.isLeader() {
		return false
	}
	n.raft.Tick()
	n.settle()
	return true
}

// expire ticks until the node campaigns. A node that may not campaign only ends its leader's lease.
func (n *Node) expire() bool {
	if n.isLeader() {
		return false
	}
	for i := 0; i < electionTicks && !n.raft.HasReady(); i++ {
		n.raft.Tick()
	}
	return n.settle() || n.raft.BasicStatus().Lead != raft.None
}

// reportSnapshots does the transport's duty. Until then, a leader sends that follower no entries.
func (n *Node) reportSnapshots() (isReported bool) {
	status := raft.SnapshotFinish
	if n.doubtsSnapshots {
		status = raft.SnapshotFailure
	}
	n.raft.WithProgress(func(id uint64, _ raft.ProgressType, progress tracker.Progress) {
		if progress.State == tracker.StateSnapshot {
			n.raft.ReportSnapshot(id, status)
			isReported = true
		}
	})
	return n.settle() || isReported
}

func (n *Node) reportUnreachable() bool {
	if !n.isLeader() {
		return false
	}
	for _, peer := range n.Peers {
		n.raft.ReportUnreachable(idOf(peer))
	}
	n.settle()
	return true
}

// transfer asks the leader to hand over to this node.
func (n *Node) transfer() bool {
	if n.isLeader() {
		return false
	}
	n.raft.TransferLeader(idOf(n.Name))
	return n.settle()
}

// isAccepted is false if the library has dropped a proposal, for example during a transfer.
func (n *Node) isAccepted(err error) bool {
	if errors.Is(err, raft.ErrProposalDropped) {
		return false
	}
	check(err)
	n.settle()
	return true
}

func (n *Node) write(value int, reply Reply) bool {
	err := n.raft.Propose([]byte(strconv.Itoa(value)))
	if err == nil {
		n.writes[value] = reply
	}
	return n.isAccepted(err)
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

// change proposes one step for the target and, if there are two, one for the other node. Two steps
// enter a joint configuration. The library refuses while a change is pending.
func change(steps ...pb.ConfChangeType) func(n *Node, target, other string) bool {
	return func(n *Node, target, other string) bool {
		if !n.isLeader() {
			return false
		}
		config, proposal := n.raft.Status().Config, &pb.ConfChangeV2{}
		voterCount := len(config.Voters[0])
		for i, step := range steps {
			id := idOf([]string{target, other}[i])
			_, isVoter := config.Voters[0][id]
			_, isLearner := config.Learners[id]
			switch {
			case step == pb.ConfChangeAddNode && !isVoter:
				voterCount++
			case step != pb.ConfChangeAddNode && isVoter:
				voterCount--
			case step == pb.ConfChangeAddNode || isLearner == (step == pb.ConfChangeAddLearnerNode):
				return false
			}
			proposal.Changes = append(proposal.Changes, &pb.ConfChangeSingle{Type: step.Enum(), NodeId: new(id)})
		}
		if voterCount < n.votersMin {
			return false
		}
		if len(steps) > 1 && !n.leavesJoint {
			proposal.Transition = pb.ConfChangeTransitionJointExplicit.Enum()
		}
		// Even a change that the library drops can count as pending.
		n.isAccepted(n.raft.ProposeConfChange(proposal))
		return true
	}
}

// leaveJoint is the application's duty, unless it has passed that to the library.
func (n *Node) leaveJoint() bool {
	if !n.isLeader() || n.leavesJoint || len(n.members.GetVotersOutgoing()) == 0 || n.index < must(n.disk.LastIndex()) {
		return false
	}
	n.isAccepted(n.raft.ProposeConfChange(&pb.ConfChangeV2{}))
	return true
}

// zeros removes the jitter from the library's election timeout, which it draws from crypto/rand.
type zeros struct{}

func (zeros) Read(bytes []byte) (int, error) {
	clear(bytes)
	return len(bytes), nil
}

func main() {
	cryptorand.Reader = zeros{}
	const voter, learner, remove = pb.ConfChangeAddNode, pb.ConfChangeAddLearnerNode, pb.ConfChangeRemoveNode
	type handlers = map[string]func(*Node) bool
	Cluster[*Node, *pb.Message]{
		Name: "etcd-raft", Nodes: names, Network: "unordered", Rules: "raft", Restarts: true,
		Start: start, Receive: (*Node).receive, View: (*Node).view,
		Write: (*Node).write, Read: (*Node).read,
		Timers: handlers{
			"heartbeat": (*Node).heartbeat, "snapshot-sent": (*Node).reportSnapshots,
			"flush": (*Node).flush, "apply": (*Node).applyQueued, "leave-joint": (*Node).leaveJoint,
			"compact-often": func(n *Node) bool { return n.compactsOften && n.compact() },
		},
		Timeouts: handlers{"election": (*Node).expire},
		Faults: handlers{
			"compact": (*Node).compact, "transfer": (*Node).transfer, "flush-oldest": (*Node).flushOldest,
			"unreachable": (*Node).reportUnreachable,
		},
		Changes: map[string]func(*Node, string, string) bool{
			"addVoter": change(voter), "addLearner": change(learner), "remove": change(remove),
			"replace": change(voter, remove), "swapRoles": change(voter, learner),
			"addTwo": change(voter, voter), "removeTwo": change(remove, remove),
		},
		Describe: func(m *pb.Message) string { return raft.DescribeMessage(m, nil) },
	}.Serve()
}
