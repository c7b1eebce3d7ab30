// Runs each node of a cluster with Goroutines in a bubble of testing/synctest. A bubble has a clock
// of its own, and knows when all of its goroutines are blocked. See docs/bisim/reference/fuzz.md.

package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

const (
	bisimEventsPerCollection = 1000
	bisimLeakedGoroutinesMax = 2000
)

func init() { bisimNewBubbles = bisimStartSynctest }

type bisimSynctest struct {
	t *testing.T
	// seeder is nil unless repeatable.go has built the adapter.
	seeder  interface{ BisimSeed(uint64) }
	bubbles map[string]*bisimBubble
	events  int
	// baseline is the number of goroutines at the first reset, which no node can have leaked.
	baseline int
}

type bisimBubble struct {
	work chan func()
	// done receives nil or a panic after each piece of work, and is closed when the bubble ends.
	done chan any
}

func bisimStartSynctest() bisimBubbles {
	s := &bisimSynctest{bubbles: map[string]*bisimBubble{}}
	s.seeder, _ = any(&runtime.MemStats{}).(interface{ BisimSeed(uint64) })
	// Parallel goroutines, and those that a collection interrupts, would run in any order.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(1 << 30)
	// Only a running test may create bubbles. It must not read the adapter's arguments as its flags.
	if !flag.Parsed() {
		flag.CommandLine.Parse(nil)
	}
	started := make(chan *testing.T)
	test := testing.InternalTest{Name: "Cluster", F: func(t *testing.T) { started <- t; select {} }}
	matchAll := func(string, string) (bool, error) { return true, nil }
	go testing.Main(matchAll, []testing.InternalTest{test}, nil, nil)
	s.t = <-started
	return s
}

func (s *bisimSynctest) isRepeatable() bool { return s.seeder != nil }

func (s *bisimSynctest) open(node string) {
	b := &bisimBubble{work: make(chan func()), done: make(chan any)}
	s.bubbles[node] = b
	go func() {
		defer close(b.done)
		// synctest panics if it leaves blocked goroutines behind. They never run again, as in a crash.
		defer func() { recover() }()
		synctest.Test(s.t, func(*testing.T) {
			for work := range b.work {
				b.done <- bisimCatch(work)
			}
		})
	}()
}

func bisimCatch(work func()) (failure any) {
	defer func() {
		if cause := recover(); cause != nil {
			failure = bisimFailure(cause)
		}
	}()
	work()
	return nil
}

func (s *bisimSynctest) run(node string, seed uint64, steps ...func()) {
	if s.events++; s.events%bisimEventsPerCollection == 0 {
		runtime.GC()
	}
	b := s.bubbles[node]
	if b == nil {
		return
	}
	b.work <- func() {
		if s.seeder != nil {
			s.seeder.BisimSeed(seed)
		}
		for _, step := range steps {
			step()
			synctest.Wait()
		}
	}
	if failure, isOpen := <-b.done; !isOpen {
		delete(s.bubbles, node)
		panic(bisimError(fmt.Sprintf("a handler of %s waits for ever. Make the call in a new goroutine.", node)))
	} else if failure != nil {
		panic(failure)
	}
}

func (s *bisimSynctest) close(node string) {
	if b := s.bubbles[node]; b != nil {
		delete(s.bubbles, node)
		close(b.work)
		<-b.done
	}
}

// shedLeaks starts the process afresh, because nothing else frees a blocked goroutine. Where the
// system cannot do that, as on Windows, the goroutines only occupy memory.
func (s *bisimSynctest) shedLeaks(unanswered func() string) {
	if s.baseline == 0 {
		s.baseline = runtime.NumGoroutine()
	}
	if runtime.NumGoroutine()-s.baseline < bisimLeakedGoroutinesMax {
		return
	}
	if program, err := os.Executable(); err == nil {
		os.Setenv(bisimUnansweredVariable, unanswered())
		syscall.Exec(program, os.Args, os.Environ())
	}
}

// elapsed must be called in a bubble, whose clock starts in the year 2000.
func (*bisimSynctest) elapsed() time.Duration {
	return time.Since(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC))
}
