package run

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

const (
	// maxStreams limits the commands that a node runs or relays at a time. maxStreamsPerApp keeps the operators of one
	// app from using all of them.
	maxStreams       = 64
	maxStreamsPerApp = 16
	// stopTimeout is how long a shutdown or an upgrade waits for commands, some of which may hang on a disk.
	stopTimeout = (child.AttachedGraceSecs + 3) * time.Second
)

// Deps holds the dependencies of the part.
type Deps struct {
	Hooks   *base.Hooks
	Actions *actionlog.Recorder
	Gate    *auth.Gate
	// Cluster is nil for a standalone daemon, whose Scheduler knows no node to relay to.
	Cluster    *clusternode.Cluster
	Scheduler  clusternode.Scheduler
	NodeName   string
	Supervisor *supervisor.Supervisor
}

// Part runs and relays one-off commands.
type Part struct {
	deps Deps
	// observe is set by Connect.
	observe func(ctx context.Context, app string) (end func())

	mu      sync.Mutex
	streams map[*stream]struct{}
	// pauses counts the calls of pause that are in force, and pauseReason is the reason of the latest.
	pauses      int
	pauseReason error
}

// NewPart returns the part, which is not open yet.
func NewPart(deps Deps) *Part { return &Part{deps: deps, streams: map[*stream]struct{}{}} }

// Connect sets the function that the part calls before each command. The part calls end when that command has exited.
func (p *Part) Connect(observe func(ctx context.Context, app string) (end func())) {
	p.observe = observe
}

// Open implements base.Part.
func (p *Part) Open() error {
	p.deps.Hooks.Handle(runstream.Path+"*", base.REST|base.SelfAuthorizing, api.AcceptOnly(p.serveClient))
	if p.deps.Cluster != nil {
		p.deps.Hooks.Handle(peerPath+"*", base.Peer, http.HandlerFunc(p.servePeer))
	}
	return nil
}

// Run implements base.Part. It ends the commands as soon as the daemon begins to stop its programs.
func (p *Part) Run(ctx context.Context) {
	select {
	case <-p.deps.Supervisor.Ending():
	case <-ctx.Done():
	}
	p.pause("is stopping")
}

// Close implements base.Part. Run has already ended the commands.
func (p *Part) Close() error { return nil }

// PauseForUpgrade implements base.Pauser. It ends the commands, because their connections cannot be handed over. Yield
// would be too late for their grace period, because the handover of the leases has begun by then.
func (p *Part) PauseForUpgrade(context.Context) (resume func(), err error) {
	p.pause("is being upgraded")
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.pauses--
	}, nil
}

// pause refuses new commands, interrupts the running ones, and waits up to stopTimeout for their end.
func (p *Part) pause(reason string) {
	err := fmt.Errorf("the daemon on %s %s", p.deps.NodeName, reason)
	p.mu.Lock()
	p.pauses++
	p.pauseReason = err
	p.mu.Unlock()
	p.stopStreams(err, func(*stream) bool { return true })
}

// StopCommands ends the commands of an app that the node has removed, and waits up to stopTimeout for their end.
func (p *Part) StopCommands(app string) {
	p.stopStreams(fmt.Errorf("the app %s was removed", app), func(s *stream) bool { return s.app == app })
}

// stopStreams interrupts the selected streams with err, and waits up to stopTimeout for their end.
func (p *Part) stopStreams(err error, isSelected func(*stream) bool) {
	p.mu.Lock()
	streams := slices.DeleteFunc(slices.Collect(maps.Keys(p.streams)), func(s *stream) bool { return !isSelected(s) })
	for _, s := range streams {
		s.interrupt(err)
		if s.stopDeadline.IsZero() {
			s.stopDeadline = time.Now().Add(stopTimeout)
		}
	}
	p.mu.Unlock()
	for _, s := range streams {
		select {
		case <-s.done:
		case <-time.After(time.Until(s.stopDeadline)):
		}
	}
}

// addStream registers a stream, or returns why the node cannot take it.
func (p *Part) addStream(s *stream) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.pauses > 0 {
		return p.pauseReason
	}
	ofApp := 0
	for other := range p.streams {
		if other.app == s.app {
			ofApp++
		}
	}
	if len(p.streams) >= maxStreams || ofApp >= maxStreamsPerApp {
		return fmt.Errorf("%s runs at most %d commands of one app at a time, and %d in all: wait until one has ended",
			p.deps.NodeName, maxStreamsPerApp, maxStreams)
	}
	p.streams[s] = struct{}{}
	return nil
}

func (p *Part) removeStream(s *stream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.streams, s)
	close(s.done)
}
