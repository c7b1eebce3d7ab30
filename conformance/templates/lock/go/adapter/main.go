// Connects the lock to specs/Lock.tla: bisim replay specs/Lock.tla --exec "go run ./adapter".
package main

// Args holds the parameters of all actions, under their names in the spec.
type Args struct {
	C string `json:"c"`
}

// State holds the spec's variables.
type State struct {
	Holder string   `json:"holder"`
	Line   []string `json:"line"`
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
