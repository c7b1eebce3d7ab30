// Puts the nodes of a cluster under "bisim fuzz --exec". It needs only the standard library.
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
		fmt.Printf("@bisim %s\n", s.answer(request))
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
		cause := recover()
		if failure, isOwn := cause.(bisimEncodingError); isOwn {
			line = bisimJSON(bisimObject{"adapterError": failure.Error()})
		} else if cause != nil {
			line = bisimJSON(bisimObject{"error": fmt.Sprintf("%v\n%s", cause, debug.Stack())})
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

// bisimEncodingError is a mistake of the adapter, and not a crash of the node.
type bisimEncodingError struct{ error }

func bisimJSON(value any) json.RawMessage {
	text, err := json.Marshal(value)
	if err != nil {
		panic(bisimEncodingError{err})
	}
	return text
}
