// The Go example of `bisim init --language`: a lock, and an adapter that performs spec actions on
// it at Bisim's request. The adapter reads one JSON request per line, and a step marked `Brief`
// needs no state in the reply if it is refused.

import type { AdapterExample } from './adapterExample.ts';

const lockSource = `package main

// Lock is the code under test. Clients wait in a FIFO queue, line. A refused call returns false.
type Lock struct {
	holder string
	line   []string
}

func (l *Lock) Ask(client string) bool {
	for _, waiting := range l.line {
		if waiting == client {
			return false
		}
	}
	if client == l.holder {
		return false
	}
	l.line = append(l.line, client)
	return true
}

func (l *Lock) Grant() bool {
	if l.holder != "" || len(l.line) == 0 {
		return false
	}
	l.holder, l.line = l.line[0], l.line[1:]
	return true
}

func (l *Lock) GiveBack(client string) bool {
	if client != l.holder {
		return false
	}
	l.holder = ""
	return true
}
`;

const mainSource = `// Connects the lock to specs/Lock.tla: bisim replay specs/Lock.tla --exec "go run ./adapter".
package main

// Args holds the parameters of all actions, under their names in the spec.
type Args struct {
	C string ~json:"c"~
}

// State holds the spec's variables.
type State struct {
	Holder string   ~json:"holder"~
	Line   []string ~json:"line"~
}

// Constants holds those constants of the model that start needs.
type Constants struct{}

// One entry for each action of the spec. It returns false if the action is not enabled.
var actions = map[string]func(*Lock, Args) bool{
	"Ask":      func(lock *Lock, args Args) bool { return lock.Ask(args.C) },
	"Grant":    func(lock *Lock, args Args) bool { return lock.Grant() },
	"GiveBack": func(lock *Lock, args Args) bool { return lock.GiveBack(args.C) },
}

// start returns a new instance of the code under test.
func start(constants Constants, initial State) *Lock {
	return &Lock{}
}

func observe(lock *Lock) State {
	if lock.holder == "" {
		return State{Holder: "nobody", Line: lock.line}
	}
	return State{Holder: lock.holder, Line: lock.line}
}

func main() {
	serve(start, actions, observe)
}
`;

const protocolSource = `package main

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"os"
)

type step[A any] struct {
	Action string
	Args   A
	Brief  bool
}

type request[C, V, A any] struct {
	Bisim     string
	Start     *V
	Constants C
	Steps     []step[A]
}

type message struct {
	Version int      ~json:"version,omitempty"~
	Actions []string ~json:"actions,omitempty"~
	Hidden  []string ~json:"hidden,omitempty"~
	Refused bool     ~json:"refused,omitempty"~
	State   any      ~json:"state,omitempty"~
}

// serve speaks Bisim's protocol on stdin and stdout. It is the same for every spec.
// Hidden names the variables of the spec that observe does not report.
func serve[S, C, V, A any](
	start func(C, V) S, actions map[string]func(S, A) bool, observe func(S) V, hidden ...string,
) {
	in, out := json.NewDecoder(os.Stdin), bufio.NewWriterSize(os.Stdout, 1<<16)
	reply := func(m message) {
		line, err := json.Marshal(m)
		if err != nil {
			log.Fatal(err)
		}
		// Flushing first keeps a log line on stdout from landing inside this reply.
		if out.Available() < len(line)+8 {
			out.Flush()
		}
		out.Write(append(append([]byte("@bisim "), line...), '\\n'))
	}
	var subject S
	for {
		var r request[C, V, A]
		if err := in.Decode(&r); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if r.Bisim != "" {
			greeting := message{Version: 1, Hidden: hidden}
			for name := range actions {
				greeting.Actions = append(greeting.Actions, name)
			}
			reply(greeting)
		}
		if r.Start != nil {
			subject = start(r.Constants, *r.Start)
			reply(message{State: observe(subject)})
		}
		for _, s := range r.Steps {
			result := message{Refused: !actions[s.Action](subject, s.Args)}
			if !result.Refused || !s.Brief {
				result.State = observe(subject)
			}
			reply(result)
		}
		out.Flush()
	}
}
`;

/**
 * A template literal cannot contain the backquotes of Go's struct tags, so the sources above use
 * `~`.
 */
const withTags = (source: string): string => source.replaceAll('~', '`');

export const go: AdapterExample = {
  command: 'go run ./adapter',
  files: {
    'adapter/main.go': withTags(mainSource),
    'adapter/lock.go': lockSource,
    'adapter/protocol.go': withTags(protocolSource),
  },
  filesIfAbsent: { 'go.mod': 'module example.com/lock\n\ngo 1.18\n' },
};
