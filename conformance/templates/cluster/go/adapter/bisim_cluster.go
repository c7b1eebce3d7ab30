// Puts the nodes of a cluster under "bisim fuzz --exec". It needs only the standard library.
//
// All nodes live in this process. Bisim decides which message arrives and which timer fires next.
// A handler returns false, and changes nothing, if its event does not apply to the node.

package main

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"log"
	"maps"
	"math/rand"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"
)

// Context is what a node gets when it starts.
type Context[M any] struct {
	Name  string
	Peers []string
	// Disk survives a restart.
	Disk map[string]any
	// Rand is seeded for each run.
	Rand *rand.Rand
	// Seed is the same for all nodes of a run, so they can choose the library's options with it.
	Seed int64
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
// and View are required. See docs/bisim/reference/fuzz.md for the fields.
type Cluster[N, M any] struct {
	Name  string
	Nodes []string
	// Network is "fifo", "unordered", or a map with order, loss, duplication and partitions.
	Network  any
	Rules    string
	Restarts bool
	TickMs   int
	Converge []string
	// Tolerates is nil unless fewer nodes may be down than a majority allows.
	Tolerates      *int
	NeedsElections bool
	// Goroutines runs each node in a bubble with a virtual clock, which time.Sleep in a handler
	// advances. An event ends when all its goroutines are blocked. See docs/bisim/reference/fuzz.md.
	Goroutines bool

	Start     func(context Context[M]) N
	Receive   func(node N, from string, message M)
	View      func(node N) any
	Timers    map[string]func(node N) bool
	Timeouts  map[string]func(node N) bool
	Faults    map[string]func(node N) bool
	Changes   map[string]func(node N, target, other string) bool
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
	if c.Goroutines {
		if bisimNewBubbles == nil {
			log.Fatal("Goroutines needs bisim_goroutines.go beside bisim_cluster.go.")
		}
		s.bubbles = bisimNewBubbles()
	}
	unanswered := strings.NewReader(os.Getenv(bisimUnansweredVariable))
	for in := json.NewDecoder(io.MultiReader(unanswered, os.Stdin)); ; {
		var request bisimRequest
		if err := in.Decode(&request); err == io.EOF {
			s.shutDown(c.Nodes...)
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if request.Op == "reset" && s.bubbles != nil {
			s.bubbles.shedLeaks(func() string {
				rest, _ := io.ReadAll(io.MultiReader(in.Buffered(), unanswered))
				return string(bisimJSON(request)) + string(rest)
			})
		}
		fmt.Printf("@bisim %s\n", s.answer(request))
	}
}

type bisimRequest struct {
	Op, Node, From, Name, Peer string
	Target, Other              string
	ID, Value                  int
	Seed, NowMs                int64
	Detail                     bool
}

type bisimObject = map[string]any

// bisimBubbles is implemented by bisim_goroutines.go, which only a cluster with Goroutines needs.
type bisimBubbles interface {
	isRepeatable() bool
	open(node string)
	// run performs the steps in the node's bubble. After each, it waits until the node is idle.
	run(node string, seed uint64, steps ...func())
	elapsed() time.Duration
	close(node string)
	shedLeaks(unanswered func() string)
}

var bisimNewBubbles func() bisimBubbles

// The environment variable in which a process leaves its unanswered requests to its successor.
const bisimUnansweredVariable = "BISIM_UNANSWERED"

// bisimError is a panic that already has its stack trace, or needs none.
type bisimError string

// bisimFailure must be called on the goroutine that panicked.
func bisimFailure(cause any) any {
	switch cause.(type) {
	case bisimError, bisimEncodingError:
		return cause
	}
	return bisimError(fmt.Sprintf("%v\n%s", cause, debug.Stack()))
}

type bisimServer[N, M any] struct {
	Cluster[N, M]
	running       map[string]N
	disks         map[string]map[string]any
	random        *rand.Rand
	detail        bool
	messages      []M
	sent, answers []bisimObject
	// outputs guards messages, sent and answers against the goroutines of a node.
	outputs sync.Mutex
	seed    int64
	bubbles bisimBubbles
	// The clock of each node, which continues after a restart, and the number of its events.
	clocks map[string]time.Duration
	events map[string]uint64
}

func (s *bisimServer[N, M]) answer(request bisimRequest) (line json.RawMessage) {
	defer func() {
		cause := recover()
		if failure, isOwn := cause.(bisimEncodingError); isOwn {
			line = bisimJSON(bisimObject{"adapterError": failure.Error()})
		} else if cause != nil {
			line = bisimJSON(bisimObject{"error": bisimFailure(cause)})
		}
	}()
	s.sent, s.answers = nil, nil
	switch request.Op {
	case "hello":
		return bisimJSON(s.greeting())
	case "reset":
		s.shutDown(s.Nodes...)
		s.disks, s.messages, s.detail = map[string]map[string]any{}, nil, request.Detail
		s.seed, s.random = request.Seed, rand.New(rand.NewSource(request.Seed))
		s.clocks, s.events = map[string]time.Duration{}, map[string]uint64{}
		return bisimJSON(bisimObject{})
	}
	if request.Op == "start" {
		s.shutDown(request.Node)
		if s.bubbles != nil {
			s.bubbles.open(request.Node)
		}
	}
	var applies bool
	s.within(request.Node, func() { applies = s.perform(request) }, func() { line = s.result(request.Node, applies) })
	return line
}

// within performs the steps as the node, and lets its goroutines run after each.
func (s *bisimServer[N, M]) within(name string, steps ...func()) {
	if s.bubbles == nil {
		for _, step := range steps {
			step()
		}
		return
	}
	// The seed does not depend on other nodes, so that a schedule can shrink.
	hash := fnv.New64a()
	fmt.Fprint(hash, s.seed, name, s.events[name])
	s.bubbles.run(name, hash.Sum64(), steps...)
}

// advanceClock fires the timers of the node's goroutines that are due until then.
func (s *bisimServer[N, M]) advanceClock(to time.Duration) {
	if s.bubbles != nil {
		time.Sleep(to - s.bubbles.elapsed())
	}
}

func (s *bisimServer[N, M]) result(name string, applies bool) json.RawMessage {
	if !applies && len(s.sent)+len(s.answers) == 0 {
		return bisimJSON(bisimObject{"skipped": true})
	}
	if s.bubbles != nil {
		s.clocks[name] = s.bubbles.elapsed()
		s.events[name]++
	}
	view := s.View(s.running[name])
	return bisimJSON(bisimObject{"view": view, "sent": s.sent, "answers": s.answers})
}

func bisimNames[H any](handlers map[string]H) []string {
	list := slices.AppendSeq([]string{}, maps.Keys(handlers))
	// A seed must select the same events in every process.
	slices.Sort(list)
	return list
}

func (s *bisimServer[N, M]) greeting() bisimObject {
	greeting := bisimObject{
		"version": 1, "name": s.Name, "nodes": s.Nodes, "converge": s.Converge,
		"timers": bisimNames(s.Timers), "timeouts": bisimNames(s.Timeouts), "faults": bisimNames(s.Faults),
		"write": s.Write != nil, "read": s.Read != nil,
		"restarts": s.Restarts, "reconnect": s.Reconnect != nil, "changes": bisimNames(s.Changes),
		"tolerates": s.Tolerates, "needsElections": s.NeedsElections,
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
	if s.bubbles != nil && !s.bubbles.isRepeatable() {
		greeting["repeatable"] = false
		log.Print("Runs will not repeat, because repeatable.go has not built this adapter.")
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
	case "change":
		return s.Changes[request.Name](node, request.Target, request.Other)
	case "write":
		return s.Write(node, request.Value, s.replyTo(request.ID))
	case "read":
		return s.Read(node, s.replyTo(request.ID))
	case "reconnect":
		s.Reconnect(node, request.Peer)
	case "time":
		s.advanceClock(time.Duration(request.NowMs) * time.Millisecond)
		if s.OnTime != nil {
			s.OnTime(node, request.NowMs)
		}
	}
	return true
}

func (s *bisimServer[N, M]) start(name string) {
	s.advanceClock(s.clocks[name])
	if s.disks[name] == nil {
		s.disks[name] = map[string]any{}
	}
	context := Context[M]{Name: name, Disk: s.disks[name], Rand: s.random, Seed: s.seed, Send: s.send}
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
			s.within(name, func() { s.Stop(node) })
		}
		if s.bubbles != nil {
			s.bubbles.close(name)
		}
	}
	s.sent, s.answers = nil, nil
}

func (s *bisimServer[N, M]) send(to string, message M) {
	s.outputs.Lock()
	defer s.outputs.Unlock()
	envelope := bisimObject{"to": to, "id": len(s.messages)}
	if s.detail {
		envelope["text"] = s.Describe(message)
	}
	s.sent, s.messages = append(s.sent, envelope), append(s.messages, message)
}

func (s *bisimServer[N, M]) replyTo(id int) Reply {
	answer := func(ok bool, result any) {
		s.outputs.Lock()
		defer s.outputs.Unlock()
		// The result is encoded now, because the node may change it before the event ends.
		s.answers = append(s.answers, bisimObject{"id": id, "ok": ok, "result": bisimJSON(result)})
	}
	return Reply{OK: func(result any) { answer(true, result) }, Fail: func() { answer(false, nil) }}
}

// bisimEncodingError is a mistake of the adapter, and not a crash of the node.
type bisimEncodingError struct{ error }

func bisimJSON(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(bisimEncodingError{err})
	}
	return text
}
