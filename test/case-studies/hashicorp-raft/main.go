// Runs hashicorp/raft, with its own goroutines and timers, under random schedules: writes, reads,
// changes of membership, transfers of leadership, snapshots and restarts.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"io"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// The library sends a heartbeat ten times per election timeout. Ticks are long, because it waits
// for up to ten seconds before it retries a call.
const (
	tick            = time.Second
	rpcTimeout      = 7 * tick / 2
	electionTimeout = 10 * tick
)

var names = []string{"a", "b", "c", "d", "e"}

// Options are chosen for each run.
type Options struct {
	firstVoters, votersMin, batchSize                    int
	hasPreVote, hasPipelines, snapshotsOften, hasLearner bool
}

func optionsOf(seed int64) Options {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	pick := func(choices ...int) int { return choices[random.IntN(len(choices))] }
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	return Options{
		firstVoters: pick(3, 3, 3, 4, 5), votersMin: pick(1, 2, 3, 3), batchSize: pick(1, 2, 8),
		hasPreVote: oneIn(2), hasPipelines: oneIn(3), snapshotsOften: oneIn(2), hasLearner: oneIn(3),
	}
}

// Logs is the library's store for tests, whose last index would underflow if it compacted an empty log.
type Logs struct{ *raft.InmemStore }

func (l Logs) DeleteRange(first, last uint64) error {
	if first == 0 {
		return nil
	}
	return l.InmemStore.DeleteRange(first, last)
}

type Disk struct {
	logs      Logs
	snapshots *raft.InmemSnapshotStore
	lastID    int
}

type Node struct {
	Context[Message]
	Options
	raft      *raft.Raft
	transport *Transport
	disk      *Disk
	applied   []int
	// acceptsWrites is the last value of LeaderCh, which is how applications learn that they lead.
	acceptsWrites bool
	// The last terms in which this node passed a barrier, and began to transfer its leadership.
	barrierTerm, transferTerm uint64
	// openCalls counts the futures that have not returned. Each must, unless the library is shut down.
	openCalls *int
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

func start(context Context[Message]) *Node {
	if context.Disk["raft"] == nil {
		context.Disk["raft"] = &Disk{logs: Logs{raft.NewInmemStore()}, snapshots: raft.NewInmemSnapshotStore()}
	}
	n := &Node{Context: context, Options: optionsOf(context.Seed), disk: context.Disk["raft"].(*Disk)}
	n.open()
	return n
}

func (n *Node) open() {
	config := raft.DefaultConfig()
	config.LocalID, config.Logger, config.NoLegacyTelemetry = raft.ServerID(n.Name), hclog.NewNullLogger(), true
	config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = electionTimeout, electionTimeout, electionTimeout
	config.CommitTimeout, config.MaxAppendEntries, config.PreVoteDisabled = tick, n.batchSize, !n.hasPreVote
	config.ShutdownOnRemove, config.TrailingLogs = false, 1<<30
	n.applied, n.acceptsWrites, n.openCalls = []int{}, false, new(int)
	n.transport = &Transport{
		name: n.Name, send: n.Send, hasPipelines: n.hasPipelines, lastID: &n.disk.lastID,
		requests: make(chan raft.RPC, 64), closed: make(chan struct{}), waiting: map[int]chan raft.RPCResponse{},
	}
	logs, snapshots := n.disk.logs, n.disk.snapshots
	if voters := names[:n.firstVoters]; slices.Contains(voters, n.Name) && !must(raft.HasExistingState(logs, logs, snapshots)) {
		var first raft.Configuration
		for _, name := range voters {
			first.Servers = append(first.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
		}
		if n.hasLearner && len(voters) < len(names) {
			name := names[len(voters)]
			first.Servers = append(first.Servers, raft.Server{Suffrage: raft.Nonvoter, ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
		}
		check(raft.BootstrapCluster(config, logs, logs, snapshots, n.transport, first))
	}
	n.raft = must(raft.NewRaft(config, n, logs, logs, snapshots, n.transport))
}

func (n *Node) stop() {
	n.raft.Shutdown()
	close(n.transport.closed)
}

// await makes a call of the library, and waits for its future.
func await[F raft.Future](n *Node, call func() F) error {
	openCalls := n.openCalls
	*openCalls++
	defer func() { *openCalls-- }()
	return call().Error()
}

// The state machine is the list of applied values.
type Snapshot []byte

func (s Snapshot) Release() {}

func (s Snapshot) Persist(sink raft.SnapshotSink) error {
	must(sink.Write(s))
	return sink.Close()
}

func (n *Node) Apply(entry *raft.Log) any {
	n.applied = append(n.applied, valueOf(entry))
	return nil
}

func (n *Node) Snapshot() (raft.FSMSnapshot, error) {
	return Snapshot(must(json.Marshal(n.applied))), nil
}

func (n *Node) Restore(snapshot io.ReadCloser) error {
	return json.NewDecoder(snapshot).Decode(&n.applied)
}

func valueOf(entry *raft.Log) int {
	if entry.Type != raft.LogCommand {
		return 0
	}
	return must(strconv.Atoi(string(entry.Data)))
}

func (n *Node) receive(from string, m Message) {
	if m.Request == nil {
		n.transport.complete(m.ID, m.RPCResponse)
		return
	}
	if request, isAppend := m.Request.(*raft.AppendEntriesRequest); isAppend && *trailingLogs < 0 {
		n.restorePrevious(request)
	}
	go func() {
		if request, isSnapshot := m.Request.(*raft.InstallSnapshotRequest); isSnapshot && *trailingLogs < 0 {
			n.Send(from, Message{ID: m.ID, RPCResponse: n.installSnapshot(m, request)})
		} else {
			n.Send(from, Message{ID: m.ID, RPCResponse: n.transport.serve(m)})
		}
	}()
}

func (n *Node) isLeader() bool { return n.raft.State() == raft.Leader }

func (n *Node) heartbeat() bool {
	isLeader := n.isLeader()
	if isLeader {
		time.Sleep(tick)
	}
	return isLeader
}

// expire lets time pass until the node campaigns. One that may not campaign forgets its leader.
func (n *Node) expire() bool {
	voters, _ := n.members()
	if n.isLeader() || n.raft.State() == raft.Follower && n.raft.Leader() == "" && !slices.Contains(voters, n.Name) {
		return false
	}
	for lastID, end := n.disk.lastID, time.Now().Add(3*electionTimeout); time.Now().Before(end); {
		time.Sleep(tick)
		synctest.Wait()
		if n.isLeader() || n.raft.State() == raft.Candidate && n.disk.lastID != lastID {
			break
		}
		lastID = n.disk.lastID
	}
	return true
}

func (n *Node) snapshot() bool {
	if n.raft.AppliedIndex() <= n.base() {
		return false
	}
	config := n.raft.ReloadableConfig()
	config.TrailingLogs = n.entriesToKeep()
	check(n.raft.ReloadConfig(config))
	go await(n, n.raft.Snapshot)
	return true
}

func (n *Node) transfer() bool {
	if !n.isLeader() || !n.mayTransfer() {
		return false
	}
	n.transferTerm = n.raft.CurrentTerm()
	go await(n, n.raft.LeadershipTransfer)
	return true
}

func (n *Node) write(value int, reply Reply) bool {
	select {
	case n.acceptsWrites = <-n.raft.LeaderCh():
	default:
	}
	if !n.acceptsWrites {
		return false
	}
	// The library's own threshold for snapshots is checked by a timer that short runs seldom reach.
	if n.snapshotsOften && n.snapshot() {
		synctest.Wait()
	}
	go func() {
		err := await(n, func() raft.Future { return n.raft.Apply([]byte(strconv.Itoa(value)), 0) })
		if err == nil {
			reply.OK(nil)
		} else if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			reply.Fail()
		}
	}()
	return true
}

// read follows Consul: a check of the leadership, and a barrier once in each term.
func (n *Node) read(reply Reply) bool {
	if !n.isLeader() {
		return false
	}
	go func() {
		term := n.raft.CurrentTerm()
		needsBarrier := n.barrierTerm != term || !n.trustsVerify()
		barrier := func() raft.Future { return n.raft.Barrier(0) }
		if await(n, n.raft.VerifyLeader) != nil || needsBarrier && await(n, barrier) != nil {
			reply.Fail()
			return
		}
		n.barrierTerm = term
		reply.OK(n.applied)
	}()
	return true
}

// change proposes that the target gets this role. The library holds it back while another is pending.
func change(role string) func(n *Node, target, _ string) bool {
	return func(n *Node, target, _ string) bool {
		voters, learners := n.members()
		isVoter, isLearner := slices.Contains(voters, target), slices.Contains(learners, target)
		id, address := raft.ServerID(target), raft.ServerAddress(target)
		switch {
		case !n.isLeader() || isVoter && len(voters) <= n.votersMin:
			return false
		case role == "voter" && !isVoter:
			go await(n, func() raft.Future { return n.raft.AddVoter(id, address, 0, 0) })
		case role == "learner" && isVoter:
			go await(n, func() raft.Future { return n.raft.DemoteVoter(id, 0, 0) })
		case role == "learner" && !isLearner:
			go await(n, func() raft.Future { return n.raft.AddNonvoter(id, address, 0, 0) })
		case role == "none" && (isVoter || isLearner):
			go await(n, func() raft.Future { return n.raft.RemoveServer(id, 0, 0) })
		default:
			return false
		}
		return true
	}
}

func (n *Node) members() (voters, learners []string) {
	voters, learners = []string{}, []string{}
	for _, server := range n.raft.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter {
			voters = append(voters, string(server.ID))
		} else {
			learners = append(learners, string(server.ID))
		}
	}
	slices.Sort(voters)
	slices.Sort(learners)
	return voters, learners
}

func (n *Node) base() uint64 {
	for _, snapshot := range must(n.disk.snapshots.List()) {
		return snapshot.Index
	}
	return 0
}

type Entry struct {
	Term   uint64 `json:"term"`
	Value  int    `json:"value"`
	Change bool   `json:"change,omitempty"`
}

func (n *Node) view() any {
	base, term, logs := n.base(), n.raft.CurrentTerm(), n.disk.logs
	entries := []Entry{}
	var entry raft.Log
	for index := base + 1; logs.GetLog(index, &entry) == nil; index++ {
		entries = append(entries, Entry{entry.Term, valueOf(&entry), entry.Type == raft.LogConfiguration})
	}
	var vote any
	if candidate, err := logs.Get([]byte("LastVoteCand")); err == nil && must(logs.GetUint64([]byte("LastVoteTerm"))) == term {
		vote = string(candidate)
	}
	voters, learners := n.members()
	return map[string]any{
		"term": term, "role": n.raft.State().String(), "vote": vote, "base": base, "log": entries,
		// The library does not count a snapshot as committed until it next hears a commit index.
		"commit": max(base, n.raft.CommitIndex()), "applied": n.applied, "voters": voters, "learners": learners,
		"openCalls": *n.openCalls,
		// GetConfiguration reports the index 0.
		"configIndex": reflect.ValueOf(n.raft).Elem().FieldByName("configurations").FieldByName("latestIndex").Uint(),
	}
}

func main() {
	flag.Parse()
	type handlers = map[string]func(*Node) bool
	Cluster[*Node, Message]{
		Name: "hashicorp-raft", Nodes: names, Rules: "raft", Restarts: true, Goroutines: true,
		// Each call has a connection of its own, so none is duplicated.
		Network: map[string]any{"order": "unordered", "duplication": false},
		Start:   start, Stop: (*Node).stop, Receive: (*Node).receive, View: (*Node).view,
		Write: (*Node).write, Read: (*Node).read, Describe: describe,
		Timers:   handlers{"heartbeat": (*Node).heartbeat},
		Timeouts: handlers{"election": (*Node).expire},
		Faults:   handlers{"snapshot": (*Node).snapshot, "transfer": (*Node).transfer},
		Changes: map[string]func(*Node, string, string) bool{
			"addVoter": change("voter"), "addLearner": change("learner"), "remove": change("none"),
		},
	}.Serve()
}
