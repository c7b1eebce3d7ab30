package main

import "slices"

// Lock is the code under test. Clients wait in a FIFO queue, line. A refused call returns false.
type Lock struct {
	holder string
	line   []string
}

func (l *Lock) Ask(client string) bool {
	if client == l.holder || slices.Contains(l.line, client) {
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
