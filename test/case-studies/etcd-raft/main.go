// Drives a cluster of etcd's Raft library through Election.tla:
//
//	bisim replay Election.tla --exec "go run -overlay overlay.json ."
//
// The flag -fault seeds a mistake that an application embedding the library could make.
package main

import (
	"flag"
	"io"
	"log"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

var fault = flag.String("fault", "", `"lost-vote" or "wrong-voters"`)

type Constants struct {
	Size     uint64
	MaxTerms []uint64
}

type Message struct {
	Type    string `json:"type"`
	From    uint64 `json:"from"`
	To      uint64 `json:"to"`
	Term    uint64 `json:"term"`
	LogTerm uint64 `json:"logTerm"`
}

type Args struct {
	N uint64
	M Message
}

// State omits the tally of votes, which the library does not expose.
type State struct {
	Term     []uint64  `json:"term"`
	Vote     []uint64  `json:"vote"`
	LastTerm []uint64  `json:"lastTerm"`
	Role     []string  `json:"role"`
	Msgs     []Message `json:"msgs"`
}

type Cluster struct {
	Constants
	nodes map[uint64]*raft.RawNode
	disks map[uint64]*raft.MemoryStorage
	// The library's messages in flight, keyed by their representation in the spec.
	network map[Message]*pb.Message
}

var quiet = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}

var roles = map[raft.StateType]string{
	raft.StateFollower:  "follower",
	raft.StateCandidate: "candidate",
	raft.StateLeader:    "leader",
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func start(constants Constants, _ State) *Cluster {
	c := &Cluster{
		Constants: constants,
		nodes:     map[uint64]*raft.RawNode{},
		disks:     map[uint64]*raft.MemoryStorage{},
		network:   map[Message]*pb.Message{},
	}
	var voters []uint64
	for n := uint64(1); n <= c.Size; n++ {
		voters = append(voters, n)
	}
	for _, n := range voters {
		members := &pb.ConfState{Voters: voters}
		if *fault == "wrong-voters" && n == 1 {
			members.Voters = voters[:len(voters)-1]
		}
		c.disks[n] = raft.NewMemoryStorage()
		metadata := &pb.SnapshotMetadata{Index: new(uint64(1)), ConfState: members}
		check(c.disks[n].ApplySnapshot(&pb.Snapshot{Metadata: metadata}))
		c.boot(n)
	}
	return c
}

func (c *Cluster) boot(n uint64) {
	node, err := raft.NewRawNode(&raft.Config{
		ID:              n,
		ElectionTick:    10,
		HeartbeatTick:   1,
		Storage:         c.disks[n],
		MaxInflightMsgs: 1,
		Logger:          quiet,
	})
	check(err)
	c.nodes[n] = node
}

// settle is the loop that the library requires of every application: persist, then send.
func (c *Cluster) settle(n uint64) {
	node, disk := c.nodes[n], c.disks[n]
	for node.HasReady() {
		ready := node.Ready()
		if hard := ready.HardState; !raft.IsEmptyHardState(hard) {
			if *fault == "lost-vote" {
				hard = &pb.HardState{Term: hard.Term, Commit: hard.Commit}
			}
			check(disk.SetHardState(hard))
		}
		check(disk.Append(ready.Entries))
		for _, m := range ready.Messages {
			c.send(m)
		}
		node.Advance(ready)
	}
}

// send drops everything but votes, as a lossy network may.
func (c *Cluster) send(m *pb.Message) {
	sent := Message{From: m.GetFrom(), To: m.GetTo(), Term: m.GetTerm(), LogTerm: m.GetLogTerm()}
	switch {
	case m.GetType() == pb.MsgVote:
		sent.Type = "request"
	case m.GetType() != pb.MsgVoteResp:
		return
	case m.GetReject():
		sent.Type = "reject"
	default:
		sent.Type = "grant"
	}
	c.network[sent] = m
}

// campaign checks only the model's bound on terms. The library decides whether to start an election.
func campaign(c *Cluster, args Args) bool {
	node := c.nodes[args.N]
	before := node.BasicStatus().GetTerm()
	if before >= c.MaxTerms[args.N-1] {
		return false
	}
	check(node.Campaign())
	c.settle(args.N)
	return node.BasicStatus().GetTerm() != before
}

func restart(c *Cluster, args Args) bool {
	c.boot(args.N)
	return true
}

func receive(c *Cluster, args Args) bool {
	m, isInFlight := c.network[args.M]
	if !isInFlight {
		return false
	}
	delete(c.network, args.M)
	check(c.nodes[args.M.To].Step(m))
	c.settle(args.M.To)
	return true
}

func observe(c *Cluster) (s State) {
	for n := uint64(1); n <= c.Size; n++ {
		status := c.nodes[n].BasicStatus()
		last, err := c.disks[n].LastIndex()
		check(err)
		lastTerm, err := c.disks[n].Term(last)
		check(err)
		s.Term = append(s.Term, status.GetTerm())
		s.Vote = append(s.Vote, status.GetVote())
		s.LastTerm = append(s.LastTerm, lastTerm)
		s.Role = append(s.Role, roles[status.RaftState])
	}
	for m := range c.network {
		s.Msgs = append(s.Msgs, m)
	}
	return s
}

func main() {
	flag.Parse()
	actions := map[string]func(*Cluster, Args) bool{
		"Campaign": campaign,
		"Restart":  restart,
		"Receive":  receive,
	}
	serve(start, actions, observe, "granted", "rejected")
}
