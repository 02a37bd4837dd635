package deploy

import (
	"context"
	"crypto/rand"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// outputPath is the endpoint from which nodes fetch each other's output of the prepare and prepare_once
// commands.
const outputPath = "/cluster/rollout/output"

// outputWait is how long a request waits for new output or roll-out progress. Together with outputPause and
// outputTimeout, it stays below followTimeout.
const outputWait = 15 * time.Second

// outputRequest asks a node for the output of its commands for one version.
type outputRequest struct {
	Subject rollout.Subject `json:"subject"`
	Number  int             `json:"number"`
	Sum     string          `json:"sum"`
	After   outputPosition  `json:"after"`
	// Wait asks the node to respond only when it has new lines, or after outputWait, and to leave the lines out.
	Wait bool `json:"wait,omitempty"`
}

// outputPosition records how much of one node's output a client has received. The zero value is the beginning.
type outputPosition struct {
	// Stream is a random ID that changes when the line count restarts, for example after a restart of the
	// daemon.
	Stream string `json:"stream,omitempty"`
	Lines  int    `json:"lines,omitempty"`
}

// outputResponse has the lines between the position of the request and Next.
type outputResponse struct {
	Lines []string       `json:"lines,omitempty"`
	Next  outputPosition `json:"next"`
}

// liveOutput holds the end of the output for the latest version of each release. The zero value is ready to use.
type liveOutput struct {
	mu      sync.Mutex
	streams map[rollout.Subject]*outputStream
	// grown is closed by the next call of add. It is nil if no reader has requested it since the last add.
	grown chan struct{}
}

type outputStream struct {
	tail
	id      string
	version rollout.Version
}

func (o *liveOutput) add(subject rollout.Subject, v rollout.Version, lines []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.streams == nil {
		o.streams = map[rollout.Subject]*outputStream{}
	}
	s := o.streams[subject]
	if s == nil || !s.version.Is(v) {
		s = &outputStream{id: rand.Text(), version: v}
		o.streams[subject] = s
	}
	for _, line := range lines {
		s.add(line)
	}
	if o.grown != nil {
		close(o.grown)
		o.grown = nil
	}
}

// discard drops the output of a subject's earlier commands.
func (o *liveOutput) discard(subject rollout.Subject) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.streams, subject)
}

// read returns the response to a request as of now, and a channel that is closed when it may have changed.
func (o *liveOutput) read(q outputRequest) (outputResponse, <-chan struct{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.grown == nil {
		o.grown = make(chan struct{})
	}
	s := o.streams[q.Subject]
	if s == nil || !s.version.Is(rollout.Version{Number: q.Number, Sum: q.Sum}) {
		return outputResponse{Next: q.After}, o.grown
	}
	response := outputResponse{Next: outputPosition{Stream: s.id, Lines: s.dropped + len(s.lines)}}
	switch {
	case q.Wait:
	case q.After.Stream == s.id:
		response.Lines = s.since(max(q.After.Lines, 0))
	default:
		response.Lines = s.since(0)
	}
	return response, o.grown
}

// serveOutput responds to a request for command output. A caller that may not deploy the release on this node
// gets no lines, because the output can contain secrets.
func (d *driver) serveOutput(ctx context.Context, q outputRequest) outputResponse {
	if d.authorize(caller.From(ctx), q.Subject) != nil {
		return outputResponse{Next: q.After}
	}
	ctx, cancel := context.WithTimeout(ctx, outputWait)
	defer cancel()
	for {
		response, grown := d.commands.output.read(q)
		if !q.Wait || response.Next != q.After {
			return response
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return response
		case <-d.ctx.Done():
			return response
		}
	}
}
