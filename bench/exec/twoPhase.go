// Two-phase commit. The benchmark adds the protocol code of `bisim init --language go`.
package main

import "slices"

type Message struct {
	Type string `json:"type"`
	RM   string `json:"rm,omitempty"`
}

type Args struct {
	RM string
	M  Message
}

type State struct {
	RMState  map[string]string `json:"rmState"`
	Decision string            `json:"decision"`
	Votes    []string          `json:"votes"`
	Msgs     []Message         `json:"msgs"`
}

func start(constants struct{ RMs []string }, _ State) *State {
	s := &State{RMState: map[string]string{}, Decision: "none"}
	for _, rm := range constants.RMs {
		s.RMState[rm] = "working"
	}
	return s
}

func prepare(s *State, args Args) bool {
	if s.RMState[args.RM] != "working" {
		return false
	}
	s.RMState[args.RM] = "prepared"
	s.Msgs = append(s.Msgs, Message{Type: "prepared", RM: args.RM})
	return true
}

func giveUp(s *State, args Args) bool {
	if s.RMState[args.RM] != "working" {
		return false
	}
	s.RMState[args.RM] = "aborted"
	return true
}

func readVote(s *State, args Args) bool {
	if s.Decision != "none" || args.M.Type != "prepared" {
		return false
	}
	if !slices.Contains(s.Votes, args.M.RM) {
		s.Votes = append(s.Votes, args.M.RM)
	}
	return true
}

func decide(s *State, decision string) bool {
	if s.Decision != "none" {
		return false
	}
	s.Decision = decision
	s.Msgs = append(s.Msgs, Message{Type: decision})
	return true
}

func obey(s *State, args Args) bool {
	switch args.M.Type {
	case "commit":
		s.RMState[args.RM] = "committed"
	case "abort":
		s.RMState[args.RM] = "aborted"
	default:
		return false
	}
	return true
}

func main() {
	actions := map[string]func(*State, Args) bool{
		"Prepare":  prepare,
		"GiveUp":   giveUp,
		"ReadVote": readVote,
		"Commit":   func(s *State, _ Args) bool { return len(s.Votes) == len(s.RMState) && decide(s, "commit") },
		"Abort":    func(s *State, _ Args) bool { return decide(s, "abort") },
		"Obey":     obey,
	}
	serve(start, actions, func(s *State) State { return *s })
}
