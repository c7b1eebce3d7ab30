package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Message is a request, or the response to the request with the same ID.
type Message struct {
	ID       int
	Request  any
	Snapshot []byte
	raft.RPCResponse
}

// Transport carries the library's calls as messages. Like a real one, it gives up after a timeout,
// although the request may still arrive.
type Transport struct {
	name         string
	send         func(to string, message Message)
	hasPipelines bool
	requests     chan raft.RPC
	closed       chan struct{}
	onHeartbeat  func(raft.RPC)

	mutex sync.Mutex
	// lastID is on the disk, so that a restarted node ignores the responses to its predecessor.
	lastID  *int
	waiting map[int]chan raft.RPCResponse
}

var errNoResponse = errors.New("no response")

// begin sends a request, and returns the function that waits for its response.
func begin[Request, Response any](t *Transport, to raft.ServerAddress, request *Request, snapshot []byte, response *Response) func() error {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	*t.lastID++
	id, arrived, timeout := *t.lastID, make(chan raft.RPCResponse, 1), time.After(rpcTimeout)
	t.waiting[id] = arrived
	// The library reuses its requests.
	copied := *request
	t.send(string(to), Message{ID: id, Request: &copied, Snapshot: snapshot})
	return func() error {
		select {
		case result := <-arrived:
			if result.Error == nil {
				*response = *result.Response.(*Response)
			}
			return result.Error
		case <-timeout:
		case <-t.closed:
		}
		t.complete(id, raft.RPCResponse{})
		return errNoResponse
	}
}

func (t *Transport) complete(id int, response raft.RPCResponse) {
	t.mutex.Lock()
	defer t.mutex.Unlock()
	if arrived, isWaiting := t.waiting[id]; isWaiting {
		delete(t.waiting, id)
		arrived <- response
	}
}

// serve hands a request to the library, and waits for its response.
func (t *Transport) serve(m Message) raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: m.Request, Reader: bytes.NewReader(m.Snapshot), RespChan: responses}
	if *fastHeartbeats && isHeartbeat(m.Request) {
		t.onHeartbeat(rpc)
	} else {
		t.requests <- rpc
	}
	select {
	case response := <-responses:
		return response
	case <-t.closed:
		return raft.RPCResponse{Error: errNoResponse}
	}
}

// isHeartbeat is the test by which the library's NetworkTransport selects its fast path.
func isHeartbeat(request any) bool {
	a, isAppend := request.(*raft.AppendEntriesRequest)
	return isAppend && a.PrevLogEntry == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}

func (t *Transport) Consumer() <-chan raft.RPC                  { return t.requests }
func (t *Transport) LocalAddr() raft.ServerAddress              { return raft.ServerAddress(t.name) }
func (t *Transport) DecodePeer(peer []byte) raft.ServerAddress  { return raft.ServerAddress(peer) }
func (t *Transport) SetHeartbeatHandler(handler func(raft.RPC)) { t.onHeartbeat = handler }

func (t *Transport) EncodePeer(_ raft.ServerID, peer raft.ServerAddress) []byte {
	return []byte(peer)
}

func (t *Transport) AppendEntries(_ raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	return begin(t, to, request, nil, response)()
}

func (t *Transport) RequestVote(_ raft.ServerID, to raft.ServerAddress, request *raft.RequestVoteRequest, response *raft.RequestVoteResponse) error {
	return begin(t, to, request, nil, response)()
}

func (t *Transport) RequestPreVote(_ raft.ServerID, to raft.ServerAddress, request *raft.RequestPreVoteRequest, response *raft.RequestPreVoteResponse) error {
	return begin(t, to, request, nil, response)()
}

func (t *Transport) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, request *raft.TimeoutNowRequest, response *raft.TimeoutNowResponse) error {
	return begin(t, to, request, nil, response)()
}

func (t *Transport) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, request *raft.InstallSnapshotRequest, response *raft.InstallSnapshotResponse, data io.Reader) error {
	return begin(t, to, request, must(io.ReadAll(data)), response)()
}

// Pipeline sends appends without waiting, and reports their responses in order.
type Pipeline struct {
	transport *Transport
	to        raft.ServerAddress
	inFlight  chan *Append
	finished  chan raft.AppendFuture
	closed    chan struct{}
}

type Append struct {
	start    time.Time
	request  *raft.AppendEntriesRequest
	response *raft.AppendEntriesResponse
	wait     func() error
}

func (a *Append) Error() error                          { return a.wait() }
func (a *Append) Start() time.Time                      { return a.start }
func (a *Append) Request() *raft.AppendEntriesRequest   { return a.request }
func (a *Append) Response() *raft.AppendEntriesResponse { return a.response }

func (t *Transport) AppendEntriesPipeline(_ raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if !t.hasPipelines {
		return nil, raft.ErrPipelineReplicationNotSupported
	}
	p := &Pipeline{t, to, make(chan *Append, 4), make(chan raft.AppendFuture), make(chan struct{})}
	go func() {
		for call := range p.inFlight {
			call.wait()
			select {
			case p.finished <- call:
			case <-p.closed:
			}
		}
	}()
	return p, nil
}

func (p *Pipeline) AppendEntries(request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	// To wait here could be for ever, because the library stops reading responses at the first rejection.
	if len(p.inFlight) == cap(p.inFlight) {
		return nil, errors.New("the pipeline is full")
	}
	call := &Append{time.Now(), request, response, sync.OnceValue(begin(p.transport, p.to, request, nil, response))}
	p.inFlight <- call
	return call, nil
}

func (p *Pipeline) Consumer() <-chan raft.AppendFuture { return p.finished }

func (p *Pipeline) Close() error {
	close(p.closed)
	close(p.inFlight)
	return nil
}

func describe(m Message) string {
	switch r := m.Request.(type) {
	case *raft.AppendEntriesRequest:
		if isHeartbeat(r) {
			return fmt.Sprintf("heartbeat term %d", r.Term)
		}
		return fmt.Sprintf("append term %d, %d entries after %d/%d, commit %d", r.Term, len(r.Entries), r.PrevLogEntry, r.PrevLogTerm, r.LeaderCommitIndex)
	case *raft.InstallSnapshotRequest:
		return fmt.Sprintf("snapshot term %d, up to %d/%d", r.Term, r.LastLogIndex, r.LastLogTerm)
	case *raft.RequestVoteRequest:
		return fmt.Sprintf("vote? term %d, last %d/%d", r.Term, r.LastLogIndex, r.LastLogTerm)
	case *raft.RequestPreVoteRequest:
		return fmt.Sprintf("pre-vote? term %d, last %d/%d", r.Term, r.LastLogIndex, r.LastLogTerm)
	case *raft.TimeoutNowRequest:
		return "timeout now"
	}
	switch r := m.Response.(type) {
	case *raft.AppendEntriesResponse:
		return fmt.Sprintf("appended %v, term %d, last %d", r.Success, r.Term, r.LastLog)
	case *raft.InstallSnapshotResponse:
		return fmt.Sprintf("installed %v, term %d", r.Success, r.Term)
	case *raft.RequestVoteResponse:
		return fmt.Sprintf("vote %v, term %d", r.Granted, r.Term)
	case *raft.RequestPreVoteResponse:
		return fmt.Sprintf("pre-vote %v, term %d", r.Granted, r.Term)
	}
	return fmt.Sprintf("%T, error %v", m.Response, m.Error)
}
