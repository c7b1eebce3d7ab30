// A node whose view shows every choice that Go makes at random. clusterHelpers.slow.test.ts drives it.
package main

import (
	"math/rand"
	"runtime"
	"sync"
	"time"
)

type Node struct {
	Context[int]
	mutex   sync.Mutex
	choices []int
}

func (n *Node) record(choice int) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.choices = append(n.choices, choice)
}

func (n *Node) choose() bool {
	ready, keys := make(chan int), map[int]bool{}
	close(ready)
	for i := 0; i < 20; i++ {
		i := i
		keys[i] = true
		select {
		case <-ready:
			n.record(0)
		case <-ready:
			n.record(1)
		}
		time.AfterFunc(time.Second, func() { n.record(i) })
		go n.record(rand.Intn(100))
	}
	for key := range keys {
		n.record(key)
	}
	time.Sleep(time.Second)
	return true
}

func main() {
	Cluster[*Node, int]{
		Name: "goroutines", Nodes: []string{"a", "b"}, Goroutines: true,
		Start:   func(context Context[int]) *Node { return &Node{Context: context} },
		Receive: func(*Node, string, int) {},
		View: func(n *Node) any {
			return map[string]any{"second": time.Now().Second(), "choices": n.choices, "goroutines": runtime.NumGoroutine() / 1000}
		},
		Timers: map[string]func(*Node) bool{
			"choose": (*Node).choose,
			"sleep":  func(*Node) bool { time.Sleep(2 * time.Second); return true },
			"block":  func(*Node) bool { select {} },
			"panic":  func(*Node) bool { panic("on purpose") },
			"later": func(n *Node) bool {
				time.AfterFunc(time.Second, func() { n.Send("b", 0) })
				return true
			},
			"leak": func(*Node) bool {
				for i := 0; i < 1000; i++ {
					go time.Sleep(time.Hour)
				}
				return true
			},
		},
	}.Serve()
}
