package node

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// SamplesPath is the URL path at which a node streams its statistics to its peers.
	SamplesPath = "/cluster/statistics"
	// sampleQueue is how many samples may be queued for one peer. Further samples are dropped.
	sampleQueue = 4096
	// sampleTimeout is how long a peer may take to accept samples.
	sampleTimeout = 10 * time.Second
	// samplePause is the average pause between two attempts to open a peer's statistics stream.
	samplePause = 5 * time.Second
	// maxSample bounds one sample of a peer, in bytes.
	maxSample = 1 << 20
)

// samples distributes this node's statistics to the peers that subscribe to them. Statistics are not part of
// the node's Report, because no cluster decision depends on them and only subscribers need them.
type samples struct {
	count atomic.Int32 // count is the number of subscribers.
	mu    sync.Mutex
	all   map[chan []byte]struct{}
}

// SamplesWanted reports whether any peer subscribes to the statistics of this node.
func (n *Node) SamplesWanted() bool { return n.samples.count.Load() > 0 }

// PublishSample sends a statistics message, in the format of Supvisors' event interface, to all subscribed
// peers. It never blocks.
func (n *Node) PublishSample(header string, body []byte) {
	if !n.SamplesWanted() {
		return
	}
	line := fmt.Appendf(nil, "%s %s\n", header, body)
	n.samples.mu.Lock()
	defer n.samples.mu.Unlock()
	for c := range n.samples.all {
		select {
		case c <- line:
		default:
		}
	}
}

// serveSamples streams new samples to a peer. Each line consists of the header, a space and the body.
func (n *Node) serveSamples(w http.ResponseWriter, r *http.Request) {
	s := n.membership.Load()
	if s == nil {
		respondNotMember(w)
		return
	}
	c := make(chan []byte, sampleQueue)
	n.samples.mu.Lock()
	n.samples.all[c] = struct{}{}
	n.samples.mu.Unlock()
	n.samples.count.Add(1)
	if n.cfg.OnSamplesRequested != nil {
		n.cfg.OnSamplesRequested()
	}
	defer func() {
		n.samples.count.Add(-1)
		n.samples.mu.Lock()
		delete(n.samples.all, c)
		n.samples.mu.Unlock()
	}()
	rc := http.NewResponseController(w)
	if rc.SetReadDeadline(time.Time{}) != nil || rc.Flush() != nil {
		return
	}
	for {
		select {
		case line := <-c:
			if rc.SetWriteDeadline(time.Now().Add(sampleTimeout)) != nil {
				return
			}
			if _, err := w.Write(line); err != nil || rc.Flush() != nil {
				return
			}
		case <-r.Context().Done():
			return
		case <-s.ctx.Done():
			return
		}
	}
}

// FollowSamples subscribes to the statistics of all running peers until ctx ends. It calls handle, possibly
// concurrently, with the header and body of each message. The body is valid only during the call.
func (n *Node) FollowSamples(ctx context.Context, handle func(header string, body []byte)) {
	var group sync.WaitGroup
	defer group.Wait()
	views := n.Watch(1)
	defer views.Close()
	following := map[string]context.CancelFunc{}
	defer func() {
		for _, stop := range following {
			stop()
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return
		case v := <-views.C:
			for identifier, stop := range following {
				if i := v.Instance(identifier); i == nil || i.State != cluster.InstanceRunning {
					stop()
					delete(following, identifier)
				}
			}
			for _, i := range v.Instances {
				if i.State == cluster.InstanceRunning && i.Identifier != v.Self.Identifier && following[i.Identifier] == nil {
					peer, cancel := context.WithCancel(ctx)
					following[i.Identifier] = cancel
					group.Go(func() { n.followSamples(peer, i.Identifier, handle) })
				}
			}
		}
	}
}

// followSamples reads the statistics of one peer, and reconnects whenever the stream ends.
func (n *Node) followSamples(ctx context.Context, identifier string, handle func(string, []byte)) {
	for ctx.Err() == nil {
		err := n.readSamples(ctx, identifier, handle)
		n.cfg.Logger.Debug("the stream of statistics of a peer ended", "peer", identifier, "error", err)
		wakeup.Sleep(ctx, samplePause/2+rand.N(samplePause))
	}
}

func (n *Node) readSamples(ctx context.Context, identifier string, handle func(string, []byte)) error {
	resp, err := n.Request(ctx, http.MethodGet, identifier, SamplesPath, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("answer %q", resp.Status)
	}
	lines := bufio.NewScanner(resp.Body)
	lines.Buffer(nil, maxSample)
	for lines.Scan() {
		if header, body, ok := bytes.Cut(lines.Bytes(), []byte(" ")); ok {
			handle(string(header), body)
		}
	}
	return lines.Err()
}

// urlOf returns the base URL of the node with the given identifier.
func (n *Node) urlOf(identifier string) string {
	if n.cfg.TLS != nil {
		return "https://" + identifier
	}
	return "http://" + identifier
}
