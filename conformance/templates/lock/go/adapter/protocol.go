package main

import (
	"bufio"
	"encoding/json"
	"io"
	"log"
	"maps"
	"os"
	"slices"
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
	Version int      `json:"version,omitempty"`
	Actions []string `json:"actions,omitempty"`
	Hidden  []string `json:"hidden,omitempty"`
	Refused bool     `json:"refused,omitempty"`
	State   any      `json:"state,omitempty"`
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
		out.Write(append(append([]byte("@bisim "), line...), '\n'))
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
			reply(message{Version: 1, Actions: slices.Sorted(maps.Keys(actions)), Hidden: hidden})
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
