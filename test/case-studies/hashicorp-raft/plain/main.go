// Shows bugs of hashicorp/raft without Bisim, in real time and on the library's own transport:
//
//	go run ./plain livelock
//
// A scenario prints a line that starts with "bug:" if it observes its bug.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// A Network decides the fate of each append and snapshot. It calls deliver, or returns an error.
type Network func(from, to *Server, request any, deliver func() error) error

type Server struct {
	*raft.InmemTransport
	raft        *raft.Raft
	onHeartbeat func(raft.RPC)
	installs    atomic.Int32
	mutex       sync.Mutex
	values      []string
}

var (
	servers = map[raft.ServerID]*Server{}
	network atomic.Pointer[Network]
	errLost = errors.New("lost")
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func await(what string, condition func() bool) {
	for end := time.Now().Add(time.Minute); !condition(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			log.Fatal("timed out before ", what)
		}
	}
}

func use(n Network) { network.Store(&n) }

func heal() { use(func(_, _ *Server, _ any, deliver func() error) error { return deliver() }) }

func cutOff(minority ...*Server) {
	use(func(from, to *Server, _ any, deliver func() error) error {
		if slices.Contains(minority, from) != slices.Contains(minority, to) {
			return errLost
		}
		return deliver()
	})
}

func (s *Server) id() raft.ServerID { return raft.ServerID(s.LocalAddr()) }

func (s *Server) SetHeartbeatHandler(handler func(raft.RPC)) { s.onHeartbeat = handler }

func (s *Server) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (s *Server) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	return (*network.Load())(s, servers[id], request, func() error { return s.InmemTransport.AppendEntries(id, to, request, response) })
}

func (s *Server) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, data io.Reader) error {
	return (*network.Load())(s, servers[id], request, func() error { return s.InmemTransport.InstallSnapshot(id, to, request, response, data) })
}

func (s *Server) applied() []string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return slices.Clone(s.values)
}

func (s *Server) Apply(entry *raft.Log) any {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.values = append(s.values, string(entry.Data))
	return nil
}

func (s *Server) Restore(snapshot io.ReadCloser) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.installs.Add(1)
	return json.NewDecoder(snapshot).Decode(&s.values)
}

type Snapshot []string

func (s *Server) Snapshot() (raft.FSMSnapshot, error)   { return Snapshot(s.applied()), nil }
func (s Snapshot) Persist(sink raft.SnapshotSink) error { return json.NewEncoder(sink).Encode(s) }
func (s Snapshot) Release()                             {}

func (s *Server) write(values ...string) {
	for _, value := range values {
		check(s.raft.Apply([]byte(value), 0).Error())
	}
}

func (s *Server) isLeader() bool { return s.raft.State() == raft.Leader }

// start returns the leader a, the other voters b and c, and the spare d. The timeouts of a are
// long, so that it neither steps down nor campaigns by itself.
func start() (a, b, c, d *Server) {
	heal()
	var first raft.Configuration
	for _, id := range []raft.ServerID{"a", "b", "c", "d"} {
		address, transport := raft.NewInmemTransport(raft.ServerAddress(id))
		servers[id] = &Server{InmemTransport: transport}
		if id != "d" {
			first.Servers = append(first.Servers, raft.Server{ID: id, Address: address})
		}
	}
	for id, s := range servers {
		for _, peer := range servers {
			s.Connect(peer.LocalAddr(), peer.InmemTransport)
		}
		config, store, snapshots := raft.DefaultConfig(), raft.NewInmemStore(), raft.NewInmemSnapshotStore()
		config.LocalID, config.Logger, config.TrailingLogs, config.LeaderLeaseTimeout = id, hclog.NewNullLogger(), 1, time.Second
		if id == "a" {
			config.HeartbeatTimeout, config.ElectionTimeout, config.LeaderLeaseTimeout = time.Hour, time.Hour, time.Hour
		}
		if id != "d" {
			check(raft.BootstrapCluster(config, store, store, snapshots, s, first))
		}
		var err error
		s.raft, err = raft.NewRaft(config, s, store, store, snapshots, s)
		check(err)
	}
	a, b, c, d = servers["a"], servers["b"], servers["c"], servers["d"]
	handOver(leaderOf(b, c), a)
	check(a.raft.Barrier(0).Error())
	return a, b, c, d
}

func leaderOf(candidates ...*Server) *Server {
	index := -1
	await("an election", func() bool { index = slices.IndexFunc(candidates, (*Server).isLeader); return index >= 0 })
	return candidates[index]
}

func handOver(from, to *Server) {
	check(from.raft.LeadershipTransferToServer(to.id(), to.LocalAddr()).Error())
	leaderOf(to)
}

func reportLivelock(leader, follower *Server) {
	await("100 snapshots", func() bool { return follower.installs.Load() >= 100 })
	fmt.Printf("bug: after 100 snapshots, the follower has %v and the leader %v\n", follower.applied(), leader.applied())
}

// A deposed leader keeps its uncommitted entries when it installs a snapshot.
func livelock() {
	a, b, c, _ := start()
	cutOff(a)
	for range 6 {
		a.raft.Apply([]byte("stale"), 0)
	}
	leader := leaderOf(b, c)
	leader.write("1", "2", "3")
	check(leader.raft.Snapshot().Error())
	leader.write("4")
	heal()
	reportLivelock(leader, a)
}

// No log diverges. Only the response to the first append after a snapshot is lost.
func lostResponse() {
	a, _, _, d := start()
	a.write("1", "2", "3")
	check(a.raft.Snapshot().Error())
	var isLost atomic.Bool
	use(func(_, to *Server, request any, deliver func() error) error {
		err := deliver()
		if r, isAppend := request.(*raft.AppendEntriesRequest); isAppend && to == d && len(r.Entries) > 0 && d.installs.Load() == 1 && !isLost.Swap(true) {
			return errLost
		}
		return err
	})
	check(a.raft.AddNonvoter(d.id(), d.LocalAddr(), 0, 0).Error())
	await("the loss", isLost.Load)
	a.write("4")
	reportLivelock(a, d)
}

// A heartbeat on the fast path deposes a leader whose main loop still accepts one more write.
func fastHeartbeat() {
	a, b, c, _ := start()
	cutOff(a)
	leader := leaderOf(b, c)
	leader.write("new")
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.id()), Addr: []byte(leader.id())}
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: header, Term: leader.raft.CurrentTerm()}
	a.onHeartbeat(raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)})
	a.raft.Apply([]byte("stale"), 0).Error()
	heal()
	await("the old leader catches up", func() bool { return slices.Contains(a.applied(), "new") })
	if !slices.Equal(a.applied(), leader.applied()) {
		fmt.Printf("bug: one server has applied %v, and another %v\n", a.applied(), leader.applied())
	}
}

// A transfer waits for ever for the replication of an earlier term.
func stuckTransfer() {
	a, b, c, _ := start()
	handOver(a, b)
	release := make(chan struct{})
	use(func(from, to *Server, request any, deliver func() error) error {
		if r, isAppend := request.(*raft.AppendEntriesRequest); isAppend && from == b && to == c && len(r.Entries) > 0 {
			<-release
		}
		return deliver()
	})
	b.write("1")
	for range 2 {
		b.raft.LeadershipTransferToServer(c.id(), c.LocalAddr()).Error()
		time.Sleep(100 * time.Millisecond)
	}
	cutOff(b)
	await("the leader steps down", func() bool { return !b.isLeader() })
	close(release)
	heal()
	if leader := leaderOf(b, c); leader != b {
		handOver(leader, b)
	}
	time.Sleep(5 * time.Second)
	if err := b.raft.Apply([]byte("2"), 0).Error(); errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		fmt.Println("bug: five seconds into a new term, a write fails with:", err)
	}
}

// VerifyLeader counts the response of a server that has no vote.
func staleRead() {
	a, b, c, d := start()
	check(a.raft.AddNonvoter(d.id(), d.LocalAddr(), 0, 0).Error())
	cutOff(a, d)
	leaderOf(b, c).write("new")
	if a.raft.VerifyLeader().Error() == nil {
		fmt.Printf("bug: a deposed leader passes VerifyLeader, and reads %v after a write\n", a.applied())
	}
}

// A candidate that installs a snapshot stays one, but remembers the leader and so refuses all votes.
func refusedVote() {
	a, b, c, _ := start()
	use(func(_, to *Server, request any, deliver func() error) error {
		if _, isSnapshot := request.(*raft.InstallSnapshotRequest); to == c && !isSnapshot {
			return errLost
		}
		return deliver()
	})
	await("a campaign", func() bool { return c.raft.State() == raft.Candidate })
	a.write("1", "2", "3")
	check(a.raft.Snapshot().Error())
	await("a snapshot", func() bool { return c.installs.Load() > 0 })
	a.write("4")
	cutOff(a)
	a.raft.Shutdown()
	time.Sleep(20 * time.Second)
	if _, leader := c.raft.LeaderWithID(); !b.isLeader() && !c.isLeader() {
		fmt.Printf("bug: 20 seconds after %s stopped, the other two voters have no leader\n", leader)
	}
}

func main() {
	scenarios := map[string]func(){
		"livelock": livelock, "lost-response": lostResponse, "fast-heartbeat": fastHeartbeat,
		"stuck-transfer": stuckTransfer, "stale-read": staleRead, "refused-vote": refusedVote,
	}
	if len(os.Args) != 2 || scenarios[os.Args[1]] == nil {
		log.Fatal("usage: plain livelock|lost-response|fast-heartbeat|stuck-transfer|stale-read|refused-vote")
	}
	scenarios[os.Args[1]]()
}
