// A small Raft, which sends its whole log in every message.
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

// view returns the fields that the rules read. See docs/bisim/reference/fuzz.md.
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
