package main

import (
	"flag"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// withVirtualClock runs an adapter whose code reads the time or starts timers. Time then stands still,
// except in advance. Use it in main: withVirtualClock(func() { serve(start, actions, observe) }).
func withVirtualClock(run func()) {
	// Only a running test may use synctest. It must not read the adapter's arguments as its flags.
	if !flag.Parsed() {
		flag.CommandLine.Parse(nil)
	}
	test := testing.InternalTest{Name: "Adapter", F: func(t *testing.T) {
		synctest.Test(t, func(*testing.T) {
			run()
			// synctest would wait for the goroutines that the code has left behind.
			os.Exit(0)
		})
	}}
	matchAll := func(string, string) (bool, error) { return true, nil }
	testing.Main(matchAll, []testing.InternalTest{test}, nil, nil)
}

// advance lets virtual time pass, and returns once every other goroutine is blocked.
func advance(duration time.Duration) {
	time.Sleep(duration)
	synctest.Wait()
}
