// The Go example of `bisim init --fuzz`: the helper that speaks the protocol, and a small Raft.

import type { AdapterExample } from '../adapters/adapterExample.ts';

const helperSource = `// Puts the nodes of a cluster under "bisim fuzz --exec". It needs only the standard library.
//
// All nodes live in this process. Bisim decides which message arrives and which timer fires next.
// A handler returns false, and changes nothing, if its event does not apply to the node.

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math/rand"
	"os"
	"runtime/debug"
	"sort"
)

// Context is what a node gets when it starts.
type Context[M any] struct {
	Name  string
	Peers []string
	// Disk survives a restart.
	Disk map[string]any
	// Rand is seeded for each run.
	Rand *rand.Rand
	// Send does not copy the message, so neither side may change it afterwards.
	Send func(to string, message M)
}

// Reply answers a client, at once or during a later event.
type Reply struct {
	// OK takes nil for a write. A read passes the latest value, or the list of all values.
	OK func(result any)
	// Fail promises that the call has had no effect, and never will.
	Fail func()
}

// Cluster describes nodes of type N that exchange messages of type M. Name, Nodes, Start, Receive
// and View are required. See docs/bisim/fuzz.md for the fields.
type Cluster[N, M any] struct {
	Name  string
	Nodes []string
	// Network is "fifo", "unordered", or a map with order, loss, duplication and partitions.
	Network  any
	Rules    string
	Restarts bool
	TickMs   int
	Converge []string

	Start     func(context Context[M]) N
	Receive   func(node N, from string, message M)
	View      func(node N) any
	Timers    map[string]func(node N) bool
	Timeouts  map[string]func(node N) bool
	Faults    map[string]func(node N) bool
	Write     func(node N, value int, reply Reply) bool
	Read      func(node N, reply Reply) bool
	Reconnect func(node N, peer string)
	OnTime    func(node N, nowMs int64)
	Stop      func(node N)
	// Describe formats a message for a failure report. The default is fmt's %+v.
	Describe func(message M) string
}

// Serve answers Bisim until it closes the input.
func (c Cluster[N, M]) Serve() {
	if c.Describe == nil {
		c.Describe = func(message M) string { return fmt.Sprintf("%+v", message) }
	}
	s := &bisimServer[N, M]{Cluster: c, running: map[string]N{}}
	for in := json.NewDecoder(os.Stdin); ; {
		var request bisimRequest
		if err := in.Decode(&request); err == io.EOF {
			s.shutDown(c.Nodes...)
			return
		} else if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("@bisim %s\\n", s.answer(request))
	}
}

type bisimRequest struct {
	Op, Node, From, Name, Peer string
	ID, Value                  int
	Seed, NowMs                int64
	Detail                     bool
}

type bisimObject = map[string]any

type bisimServer[N, M any] struct {
	Cluster[N, M]
	running       map[string]N
	disks         map[string]map[string]any
	random        *rand.Rand
	detail        bool
	messages      []M
	sent, answers []bisimObject
}

func (s *bisimServer[N, M]) answer(request bisimRequest) (line json.RawMessage) {
	defer func() {
		if cause := recover(); cause != nil {
			line = bisimJSON(bisimObject{"error": fmt.Sprintf("%v\\n%s", cause, debug.Stack())})
		}
	}()
	s.sent, s.answers = nil, nil
	switch request.Op {
	case "hello":
		return bisimJSON(s.greeting())
	case "reset":
		s.shutDown(s.Nodes...)
		s.disks, s.messages, s.detail = map[string]map[string]any{}, nil, request.Detail
		s.random = rand.New(rand.NewSource(request.Seed))
		return bisimJSON(bisimObject{})
	}
	if !s.perform(request) && len(s.sent)+len(s.answers) == 0 {
		return bisimJSON(bisimObject{"skipped": true})
	}
	view := s.View(s.running[request.Node])
	return bisimJSON(bisimObject{"view": view, "sent": s.sent, "answers": s.answers})
}

func (s *bisimServer[N, M]) greeting() bisimObject {
	names := func(handlers map[string]func(N) bool) []string {
		list := []string{}
		for name := range handlers {
			list = append(list, name)
		}
		// A seed must select the same events in every process.
		sort.Strings(list)
		return list
	}
	greeting := bisimObject{
		"version": 1, "name": s.Name, "nodes": s.Nodes, "converge": s.Converge,
		"timers": names(s.Timers), "timeouts": names(s.Timeouts), "faults": names(s.Faults),
		"write": s.Write != nil, "read": s.Read != nil,
		"restarts": s.Restarts, "reconnect": s.Reconnect != nil,
	}
	if s.Network != nil {
		greeting["network"] = s.Network
	}
	if s.Rules != "" {
		greeting["rules"] = s.Rules
	}
	if s.TickMs != 0 {
		greeting["tickMs"] = s.TickMs
	}
	return greeting
}

func (s *bisimServer[N, M]) perform(request bisimRequest) bool {
	node := s.running[request.Node]
	switch request.Op {
	case "start":
		s.start(request.Node)
	case "deliver":
		s.Receive(node, request.From, s.messages[request.ID])
	case "timer":
		if fire, isTimer := s.Timers[request.Name]; isTimer {
			return fire(node)
		}
		return s.Timeouts[request.Name](node)
	case "fault":
		return s.Faults[request.Name](node)
	case "write":
		return s.Write(node, request.Value, s.replyTo(request.ID))
	case "read":
		return s.Read(node, s.replyTo(request.ID))
	case "reconnect":
		s.Reconnect(node, request.Peer)
	case "time":
		if s.OnTime != nil {
			s.OnTime(node, request.NowMs)
		}
	}
	return true
}

func (s *bisimServer[N, M]) start(name string) {
	s.shutDown(name)
	if s.disks[name] == nil {
		s.disks[name] = map[string]any{}
	}
	context := Context[M]{Name: name, Disk: s.disks[name], Rand: s.random, Send: s.send}
	for _, peer := range s.Nodes {
		if peer != name {
			context.Peers = append(context.Peers, peer)
		}
	}
	s.running[name] = s.Start(context)
}

// shutDown stops nodes. What they send or answer meanwhile is lost with them.
func (s *bisimServer[N, M]) shutDown(names ...string) {
	for _, name := range names {
		node, isRunning := s.running[name]
		delete(s.running, name)
		if isRunning && s.Stop != nil {
			s.Stop(node)
		}
	}
	s.sent, s.answers = nil, nil
}

func (s *bisimServer[N, M]) send(to string, message M) {
	envelope := bisimObject{"to": to, "id": len(s.messages)}
	if s.detail {
		envelope["text"] = s.Describe(message)
	}
	s.sent, s.messages = append(s.sent, envelope), append(s.messages, message)
}

func (s *bisimServer[N, M]) replyTo(id int) Reply {
	answer := func(ok bool, result any) {
		// The result is encoded now, because the node may change it before the event ends.
		s.answers = append(s.answers, bisimObject{"id": id, "ok": ok, "result": bisimJSON(result)})
	}
	return Reply{OK: func(result any) { answer(true, result) }, Fail: func() { answer(false, nil) }}
}

func bisimJSON(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return text
}
`;

const mainSource = `// A small Raft, which sends its whole log in every message.
//
// Run it with: bisim fuzz --exec "go run ./adapter"
package main

type Entry struct{ Term, Value int }

// Message carries the sender's state. Its Type is request, grant, append or stored.
type Message struct {
	Type         string
	Term, Commit int
	Log          []Entry
}

// Saved is the state that survives a restart.
type Saved struct {
	term int
	vote string
	log  []Entry
}

// Replica is the code under test. Replace it with your own nodes, or with a library.
type Replica struct {
	Context[Message]
	*Saved
	role    string
	commit  int
	voters  map[string]bool
	stored  map[string]int
	waiting map[int]Reply
}

func start(context Context[Message]) *Replica {
	if context.Disk["saved"] == nil {
		context.Disk["saved"] = &Saved{}
	}
	saved := context.Disk["saved"].(*Saved)
	return &Replica{Context: context, Saved: saved, role: "follower", waiting: map[int]Reply{}}
}

func (r *Replica) campaign() bool {
	if r.role == "leader" {
		return false
	}
	r.enterTerm(r.term + 1)
	r.role, r.vote = "candidate", r.Name
	r.send("request", r.Peers...)
	return true
}

func (r *Replica) heartbeat() bool {
	if r.role == "leader" {
		r.send("append", r.Peers...)
	}
	return r.role == "leader"
}

func (r *Replica) write(value int, reply Reply) bool {
	if r.role != "leader" {
		return false
	}
	r.waiting[value] = reply
	r.append(value)
	return true
}

func (r *Replica) receive(from string, m Message) {
	if m.Term > r.term {
		r.enterTerm(m.Term)
	}
	switch {
	case m.Term < r.term:
	case m.Type == "request":
		mayVote := r.vote == "" || r.vote == from
		// To see a failure, delete the next line: a node that lacks a committed write can then lead.
		mayVote = mayVote && isUpToDate(m.Log, r.log)
		if mayVote {
			r.vote = from
			r.send("grant", from)
		}
	case m.Type == "grant" && r.role == "candidate":
		r.voters[from] = true
		if r.isMajorityWith(len(r.voters)) {
			r.role = "leader"
			// Entries of earlier terms are committed only together with one of this term.
			r.append(0)
		}
	case m.Type == "append":
		r.role = "follower"
		if isUpToDate(m.Log, r.log) {
			r.log = append([]Entry{}, m.Log...)
		}
		if m.Commit > r.commit {
			r.commit = m.Commit
		}
		r.send("stored", from)
	case m.Type == "stored" && r.role == "leader":
		r.stored[from] = len(m.Log)
		copies := 0
		for _, length := range r.stored {
			if length >= len(m.Log) {
				copies++
			}
		}
		for ; r.isMajorityWith(copies) && r.commit < len(m.Log); r.commit++ {
			if reply, isWaiting := r.waiting[r.log[r.commit].Value]; isWaiting {
				reply.OK(nil)
			}
		}
	}
}

// view returns the fields that the rules read. See docs/bisim/reference/rules.md.
func (r *Replica) view() any {
	entries, applied := []map[string]int{}, []int{}
	for i, entry := range r.log {
		entries = append(entries, map[string]int{"term": entry.Term, "value": entry.Value})
		if i < r.commit && entry.Value != 0 {
			applied = append(applied, entry.Value)
		}
	}
	var vote any
	if r.vote != "" {
		vote = r.vote
	}
	return map[string]any{
		"term": r.term, "vote": vote, "log": entries,
		"role": r.role, "commit": r.commit, "applied": applied,
	}
}

func (r *Replica) enterTerm(term int) {
	r.role, r.term, r.vote = "follower", term, ""
	r.voters, r.stored = map[string]bool{}, map[string]int{}
}

func (r *Replica) append(value int) {
	r.log = append(r.log, Entry{r.term, value})
	r.send("append", r.Peers...)
}

// isMajorityWith reports whether this node and so many of its peers are a majority.
func (r *Replica) isMajorityWith(peers int) bool {
	return 2*(peers+1) > len(r.Peers)+1
}

func (r *Replica) send(kind string, peers ...string) {
	for _, peer := range peers {
		r.Send(peer, Message{Type: kind, Term: r.term, Commit: r.commit, Log: r.log})
	}
}

// isUpToDate reports whether log a is at least as recent as log b.
func isUpToDate(a, b []Entry) bool {
	if len(a) > 0 && len(b) > 0 && a[len(a)-1].Term != b[len(b)-1].Term {
		return a[len(a)-1].Term > b[len(b)-1].Term
	}
	return len(a) >= len(b)
}

func main() {
	Cluster[*Replica, Message]{
		Name:     "small-raft",
		Nodes:    []string{"a", "b", "c"},
		Network:  "unordered",
		Rules:    "raft",
		Restarts: true,
		Start:    start,
		Receive:  (*Replica).receive,
		Timers:   map[string]func(*Replica) bool{"heartbeat": (*Replica).heartbeat},
		Timeouts: map[string]func(*Replica) bool{"election": (*Replica).campaign},
		Write:    (*Replica).write,
		View:     (*Replica).view,
	}.Serve()
}
`;

export const fuzzProject: AdapterExample = {
  command: 'go run ./adapter',
  files: { 'adapter/main.go': mainSource, 'adapter/bisim_cluster.go': helperSource },
  filesIfAbsent: { 'go.mod': 'module example.com/cluster\n\ngo 1.18\n' },
};
