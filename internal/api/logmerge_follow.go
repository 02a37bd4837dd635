package api

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/supervisor/output"
)

// nodeCheckInterval is how often an open log stream looks for nodes that were lost, have returned or have joined.
const nodeCheckInterval = time.Second

// followNodes forwards the live lines of the open streams, and of the selected nodes that return or join later. A node
// that has not been read yet begins at the time start. followNodes returns when no stream is left.
func (s *logStream) followNodes(ctx context.Context, open []*nodeLines, start string, connect connectFunc) error {
	type result struct {
		node string
		err  error
	}
	ended, done := make(chan result), make(chan struct{})
	defer close(done)
	followed := map[string]bool{}
	follow := func(node string, forward func() error) {
		followed[node] = true
		go func() {
			select {
			case ended <- result{node: node, err: forward()}:
			case <-done:
			}
		}()
	}
	for _, n := range open {
		follow(n.Name, func() error { return s.copyLines(ctx, n, connect) })
	}
	check := time.NewTicker(nodeCheckInterval)
	defer check.Stop()
	for len(followed) > 0 {
		select {
		case r := <-ended:
			if r.err != nil {
				return r.err
			}
			delete(followed, r.node)
		case <-check.C:
			for _, t := range s.reachablePeers(s.nodes...) {
				if !followed[t.Name] && ctx.Err() == nil {
					follow(t.Name, func() error { return s.rejoin(ctx, t, start, connect) })
				}
			}
		}
	}
	return nil
}

// reachablePeers returns the other nodes that the names select and that are not known to be down.
func (s *logStream) reachablePeers(names ...any) (peers []topology.Target) {
	for _, name := range names {
		targets, _ := s.operations.nodes.ResolveTargets([]any{name}) // A node that was removed from the cluster is not reachable.
		peers = append(peers, targets...)
	}
	return slices.DeleteFunc(peers, func(t topology.Target) bool { return t.Identifier == "" || t.Problem != "" })
}

// rejoin forwards the lines of a node that has returned or joined, beginning with those that the client has missed.
func (s *logStream) rejoin(ctx context.Context, t topology.Target, start string, connect connectFunc) error {
	s.positions.begin(t.Name, start)
	n, err := connect(t)
	if err != nil {
		return s.reportUnread(t.Name, err)
	}
	return s.copyLines(ctx, n, connect)
}

// cancelWhenLost cancels the request to a peer once the cluster has lost that peer, because a host without power
// never closes its connections.
func (s *logStream) cancelWhenLost(request context.Context, cancel context.CancelCauseFunc, peer topology.Target) {
	check := time.NewTicker(nodeCheckInterval)
	defer check.Stop()
	for {
		select {
		case <-request.Done():
			return
		case <-check.C:
			if len(s.reachablePeers(peer.Identifier)) == 0 {
				cancel(errors.New("it does not respond"))
			}
		}
	}
}

// copyLines forwards the live log lines of a node. If the node ends the stream with a resume time, as it does
// in an upgrade, copyLines reconnects.
func (s *logStream) copyLines(ctx context.Context, n *nodeLines, connect connectFunc) error {
	t := n.Target
	for {
		for ; !n.isDone; n.read() {
			if len(n.scan.Bytes()) == 0 { // This is the separator between existing and live lines.
				s.positions.advance(t.Name, n.began)
			}
			if n.next == nil {
				continue
			}
			if err := s.write(n.next); err != nil {
				return err
			}
		}
		since := n.resume()
		s.positions.advance(t.Name, since)
		n.close()
		if ctx.Err() != nil {
			return nil
		}
		if since == "" {
			return s.write(&output.Line{Node: t.Name, Text: "(the log stream of this node has ended)"})
		}
		var err error
		n, err = connect(t)
		if err != nil {
			return s.reportUnread(t.Name, err)
		}
	}
}
