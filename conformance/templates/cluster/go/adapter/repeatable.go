//go:build ignore

// Runs a go command such that the goroutines of a cluster behave the same for the same seed:
//
//	go run adapter/repeatable.go run ./adapter
//	go run adapter/repeatable.go build -o cluster ./adapter
//
// Go chooses at random among ready cases of a select, among equal timers, and where a loop over a
// map starts. This program copies a few files of your Go installation into its build cache,
// makes those choices follow a seed, and passes the copies as -overlay. The installation does not
// change. Only a cluster with Goroutines needs this.
package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Each old text must occur in its file. Otherwise this version of Go is built as it is.
var edits = []struct{ file, old, new string }{
	{"runtime/select.go", "cheaprandn(uint32(norder + 1))", "uint32(bisimRand() % uint64(norder+1))"},
	{"runtime/time.go", "t.rand = cheaprand()", "t.rand = uint32(bisimRand())"},
	{"math/rand/rand.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.bisimRand\n"},
	{"math/rand/v2/rand.go", "runtime_rand runtime.rand\n", "runtime_rand runtime.bisimRand\n"},
	// Maps draw nothing from the generator, because caches create theirs only in the first run.
	{"runtime/rand.go", "func maps_rand() uint64 {", "func maps_rand() uint64 { return bisimMapSeed }; func _() uint64 {"},
	{"runtime/rand.go", "func rand() uint64 {", "func rand() uint64 { if getg().bubble != nil { return bisimNext(&bisimOther) };"},
	{"internal/runtime/maps/runtime.go", "runtime.bootstrapRand", "runtime.bisimHashKey"},
	// A busy machine would otherwise preempt a goroutine in one run, and not in the next.
	{"runtime/proc.go", "const forcePreemptNS = ", "const forcePreemptNS = 6000 * "},
	// Without preemption, two goroutines that wake each other would starve the rest.
	{"runtime/proc.go", "if !haveSysmon && next {", "if next && (gp.bubble == nil || bisimNext(&bisimChoices)%2 == 0) {"},
}

const addedToRuntime = `package runtime

import _ "unsafe"

var bisimChoices, bisimMapSeed, bisimOther uint64

// BisimSeed is a method so that an adapter can test for it, and compiles without it too.
func (*MemStats) BisimSeed(seed uint64) {
	bisimChoices, bisimMapSeed, bisimOther = bisimNext(&seed), bisimNext(&seed), bisimNext(&seed)
	// The tick decides when a goroutine continues after Gosched.
	getg().m.p.ptr().schedtick = 1
}

//go:linkname bisimRand
func bisimRand() uint64 {
	if getg().bubble == nil {
		return rand()
	}
	return bisimNext(&bisimChoices)
}

// bisimHashKey makes maps hash their keys alike in every process.
//
//go:linkname bisimHashKey
func bisimHashKey() uint64 {
	return bisimNext(&bisimOther)
}

// bisimNext is SplitMix64.
//
//go:nosplit
func bisimNext(state *uint64) uint64 {
	*state += 0x9e3779b97f4a7c15
	z := (*state ^ *state>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
`

type overlay struct{ Replace map[string]string }

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: go run repeatable.go run|build [build flags] PACKAGE [arguments]")
	}
	command := exec.Command("go", os.Args[1:]...)
	if patched, err := withOverlay(os.Args[1], os.Args[2:]); err == nil {
		command = patched
	} else {
		log.Printf("Runs will not repeat: %v", err)
	}
	command.Stdin, command.Stdout, command.Stderr = os.Stdin, os.Stdout, os.Stderr
	err := command.Run()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		os.Exit(exit.ExitCode())
	} else if err != nil {
		log.Fatal(err)
	}
}

func withOverlay(verb string, args []string) (*exec.Cmd, error) {
	var env struct{ GOROOT, GOVERSION, GOMODCACHE, GOCACHE string }
	text, err := exec.Command("go", "env", "-json", "GOROOT", "GOVERSION", "GOMODCACHE", "GOCACHE").Output()
	if err != nil || json.Unmarshal(text, &env) != nil {
		return nil, fmt.Errorf("go env failed: %v", err)
	}
	directory, root := filepath.Join(env.GOCACHE, "bisim"), env.GOROOT
	if err := os.MkdirAll(directory, 0o755); err != nil {
		return nil, err
	}
	// Go refuses an overlay in the module cache, which holds the toolchains that it downloads.
	if strings.HasPrefix(root, env.GOMODCACHE+string(filepath.Separator)) {
		root = filepath.Join(directory, hashOf(root))
		if err := os.Symlink(env.GOROOT, root); err != nil && !os.IsExist(err) {
			return nil, err
		}
	}
	sources, err := editedSources(root)
	if err != nil {
		return nil, fmt.Errorf("%s is not supported: %w", env.GOVERSION, err)
	}
	files, args, err := takeOverlay(args)
	if err != nil {
		return nil, err
	}
	for path, source := range sources {
		if files.Replace[path], err = store(directory, source); err != nil {
			return nil, err
		}
	}
	text, _ = json.Marshal(files)
	path, err := store(directory, string(text))
	if err != nil {
		return nil, err
	}
	goCommand := func(verb string, args ...string) *exec.Cmd {
		command := exec.Command(filepath.Join(root, "bin", "go"), append([]string{verb, "-overlay", path}, args...)...)
		command.Env = append(os.Environ(), "GOROOT="+root, "GOTOOLCHAIN=local")
		return command
	}
	if output, err := goCommand("build", "runtime").CombinedOutput(); err != nil {
		return nil, fmt.Errorf("the edited runtime of %s does not compile: %s", env.GOVERSION, output)
	}
	return goCommand(verb, args...), nil
}

// editedSources returns the new text of each file, by its path.
func editedSources(root string) (map[string]string, error) {
	sources := map[string]string{filepath.Join(root, "src", "runtime", "bisim.go"): addedToRuntime}
	for _, edit := range edits {
		path := filepath.Join(root, "src", edit.file)
		if sources[path] == "" {
			text, err := os.ReadFile(path)
			if err != nil {
				return nil, err
			}
			sources[path] = string(text)
		}
		if !strings.Contains(sources[path], edit.old) {
			return nil, fmt.Errorf("its %s lacks %q", edit.file, edit.old)
		}
		sources[path] = strings.ReplaceAll(sources[path], edit.old, edit.new)
	}
	return sources, nil
}

// takeOverlay removes the user's own -overlay from the arguments, because Go accepts only one.
func takeOverlay(args []string) (files overlay, rest []string, err error) {
	files.Replace = map[string]string{}
	for i := 0; i < len(args); i++ {
		name, path, hasValue := strings.Cut(args[i], "=")
		if name != "-overlay" && name != "--overlay" {
			rest = append(rest, args[i])
			continue
		}
		if !hasValue && i+1 < len(args) {
			i++
			path = args[i]
		}
		text, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(text, &files)
		}
		if err != nil || files.Replace == nil {
			return files, nil, fmt.Errorf("the overlay %q is invalid: %v", path, err)
		}
	}
	return files, rest, nil
}

// store writes a file that is named after its text. Other processes may write it at the same time.
func store(directory, text string) (string, error) {
	path := filepath.Join(directory, hashOf(text))
	temporary := fmt.Sprint(path, ".", os.Getpid())
	if err := os.WriteFile(temporary, []byte(text), 0o644); err != nil {
		return "", err
	}
	return path, os.Rename(temporary, path)
}

func hashOf(text string) string {
	hash := fnv.New128a()
	hash.Write([]byte(text))
	return fmt.Sprintf("%x", hash.Sum(nil))
}
