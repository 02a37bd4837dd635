package balena

import (
	"cmp"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// probeTimeout limits one connection attempt.
	probeTimeout = 2 * time.Second
	// probeInterval is the default of connectivity_interval.
	probeInterval = time.Minute
	// maxProbes limits the number of concurrent connection attempts.
	maxProbes = 16
	// maxLaggingRounds is for how many consecutive probe rounds a reachable peer may lag behind this node's
	// state before the health check fails.
	maxLaggingRounds = 3
)

// Reach is the result of one round of the reachability probe.
type Reach struct {
	// On reports whether the probe is enabled.
	On bool
	// When is the time of the round. It is zero before the first round.
	When time.Time
	// Targets records whether each target accepted a connection. The key is host:port or a peer's identifier.
	Targets map[string]bool
}

// probe periodically connects to the peers, or to the addresses in connectivity_targets.
type probe struct {
	d      *Device
	worker *heartbeat.Worker
	on     atomic.Bool
	wake   chan struct{}
	reach  atomic.Pointer[Reach]
	// laggingRounds counts, for each peer, the consecutive rounds in which it was reachable but lacked this
	// node's latest state.
	laggingRounds atomic.Pointer[map[string]int]
	dial          func(ctx context.Context, network, address string) (net.Conn, error)
}

func newProbe(d *Device) *probe {
	p := &probe{
		d:      d,
		worker: d.cfg.Workers.Add("Probe"),
		wake:   make(chan struct{}, 1),
		dial:   (&net.Dialer{Timeout: probeTimeout}).DialContext,
	}
	p.on.Store(d.options.ConnectivityCheck)
	p.reach.Store(&Reach{})
	p.laggingRounds.Store(&map[string]int{})
	return p
}

// SetProbe implements device.Device.
func (d *Device) SetProbe(on bool) {
	d.probe.on.Store(on)
	wakeup.Send(d.probe.wake)
}

// Reach returns the result of the last probe round. The caller must not modify the map, which is shared.
func (d *Device) Reach() Reach {
	r := *d.probe.reach.Load()
	r.On = d.probe.on.Load()
	return r
}

// run probes until ctx ends. While the probe is off it sleeps.
func (p *probe) run(ctx context.Context) {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.wake:
		case <-timer.C:
		}
		timer.Stop()
		if p.on.Load() {
			p.worker.Set(heartbeat.Started)
			p.probeTargets(ctx)
			p.worker.Set(heartbeat.Initialized)
			timer.Reset(cmp.Or(p.d.options.ConnectivityInterval, probeInterval))
		} else {
			p.worker.Set(heartbeat.Terminated)
			p.laggingRounds.Store(&map[string]int{})
		}
	}
}

// probeTargets connects to all targets, and checks whether the reachable peers replicate this node's state.
func (p *probe) probeTargets(ctx context.Context) {
	targets := p.d.peers()
	if list := p.d.options.ConnectivityTargets; len(list) > 0 {
		targets = map[string]string{}
		for _, address := range list {
			targets[address] = address
		}
	}
	answers := make(map[string]bool, len(targets))
	var mu sync.Mutex
	var all sync.WaitGroup
	slots := make(chan struct{}, maxProbes)
	for name, address := range targets {
		slots <- struct{}{}
		all.Go(func() {
			defer func() { <-slots }()
			ok := p.isReachable(ctx, address)
			mu.Lock()
			defer mu.Unlock()
			answers[name] = ok
		})
	}
	all.Wait()
	if ctx.Err() != nil {
		return
	}
	p.reach.Store(&Reach{When: time.Now(), Targets: answers})
	p.countLaggingPeers(ctx, answers)
}

func (p *probe) isReachable(ctx context.Context, address string) bool {
	conn, err := p.dial(ctx, "tcp", address)
	if err != nil {
		return false
	}
	conn.Close()
	return true
}

// countLaggingPeers updates laggingRounds from the results of one probe round. A peer counts only if its daemon
// answers, because the kernel also accepts connections for a frozen daemon, whose lag is no fault of this node.
func (p *probe) countLaggingPeers(ctx context.Context, answers map[string]bool) {
	unread := map[string]int{}
	before := *p.laggingRounds.Load()
	behind := map[string]bool{}
	for name := range p.d.peers() {
		behind[name] = answers[name]
	}
	for _, name := range p.d.upToDatePeers() {
		delete(behind, name)
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for name, isReachable := range behind {
		if isReachable && p.d.isResponding(ctx, name) {
			unread[name] = before[name] + 1
		}
	}
	p.laggingRounds.Store(&unread)
}
