package gossip

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

const (
	// resolveTimeout limits a DNS lookup.
	resolveTimeout = 5 * time.Second
	// maxRemembered is the maximum number of peers whose advertised address the rejoiner remembers.
	maxRemembered = 256
	// A large cluster tries joinsAtOnce peers at a time, and then waits joinPause for every NodesPerScaleStep
	// nodes. One responding peer is enough to learn about all others.
	joinsAtOnce, joinPause = 4, 100 * time.Millisecond
)

// quickAttempts lists the pauses before the first attempts to join. They let nodes that start together find
// each other within a second. They cover the ten seconds for which a starting node waits for its peers, because the
// node that all others join may be the last to return from a power cut, and may know none of their addresses.
var quickAttempts = [...]time.Duration{0, 100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond,
	time.Second, time.Second, time.Second, time.Second, time.Second, time.Second, time.Second, time.Second, time.Second}

// rejoiner keeps trying to join the peers that are missing from the cluster. Without it, the two halves of a
// cluster would never reunite after a long partition, because memberlist stops contacting a dead node after 30
// s.
//
// Each address or name is tried on its own goroutine, so that a slow DNS server or a silent host does not delay the
// others.
type rejoiner struct {
	cfg       *Config
	log       *slog.Logger
	allow     func(name string) bool
	liveNodes func() (names map[string]bool, addrs map[netip.AddrPort]bool)
	join      func(netip.AddrPort) error
	once      onceSet

	// wake holds a token when the missing peers should be tried immediately.
	wake chan struct{}
	mu   sync.Mutex
	// peers has an entry for each place at which a peer may be found: its configured addresses, its name, and the
	// address that it advertised last. None of them is certain to be current, so all are tried.
	peers map[Peer]*rejoinState
	// advertised maps the name of a peer to the address that it advertised last.
	advertised map[string]string
	wg         sync.WaitGroup
}

// rejoinState is the rejoiner's state for one address or name of a peer.
type rejoinState struct {
	isInProgress bool // isInProgress is true during an attempt to join the peer.
	isConfigured bool // isConfigured is true if the entry comes from Config.Peers, and is never removed.
	// resolved lists the addresses that the entry last resolved to.
	resolved []netip.AddrPort
	// joined is the address at which the latest successful attempt found a node, at the time joinedAt.
	joined   netip.Addr
	joinedAt time.Time
}

func newRejoiner(
	cfg *Config, allow func(string) bool, alive func() (map[string]bool, map[netip.AddrPort]bool),
	join func(netip.AddrPort) error,
) *rejoiner {
	r := &rejoiner{
		cfg:        cfg,
		log:        cfg.Logger,
		allow:      allow,
		liveNodes:  alive,
		join:       join,
		peers:      map[Peer]*rejoinState{},
		advertised: map[string]string{},
		wake:       make(chan struct{}, 1),
	}
	for _, p := range cfg.Peers {
		if p.Name != cfg.Name {
			r.addPeer(p, true)
		}
	}
	return r
}

// addPeer adds entries for the address and the name of a peer, unless they exist. The caller must hold r.mu.
func (r *rejoiner) addPeer(p Peer, isConfigured bool) {
	for _, addr := range []string{p.Addr, p.Name} {
		key := Peer{Name: p.Name, Addr: addr}
		if addr == "" || r.peers[key] != nil {
			continue
		}
		state := &rejoinState{isConfigured: isConfigured}
		if literal, err := netip.ParseAddrPort(addr); err == nil {
			state.resolved = []netip.AddrPort{literal}
		}
		r.peers[key] = state
	}
}

// remember records the address that a peer advertises, so that the peer can be rejoined there.
func (r *rejoiner) remember(name, addr string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	former, isKnown := r.advertised[name]
	if former == addr || !isKnown && len(r.advertised) >= maxRemembered {
		return
	}
	r.removeUnlessConfigured(Peer{Name: name, Addr: former})
	r.advertised[name] = addr
	r.addPeer(Peer{Name: name, Addr: addr}, false)
}

// forget removes what the rejoiner has learned about a peer. The configured entries remain.
func (r *rejoiner) forget(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.removeUnlessConfigured(Peer{Name: name, Addr: r.advertised[name]})
	r.removeUnlessConfigured(Peer{Name: name, Addr: name})
	delete(r.advertised, name)
}

func (r *rejoiner) removeUnlessConfigured(p Peer) {
	if state := r.peers[p]; state != nil && !state.isConfigured {
		delete(r.peers, p)
	}
}

// knownAddrs returns the IP addresses at which peers may be found, and those at which peers have responded in the last
// rounds of attempts.
func (r *rejoiner) knownAddrs() (all, responsive []netip.Addr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, state := range r.peers {
		for _, addr := range state.resolved {
			all = append(all, addr.Addr())
		}
		if state.joined.IsValid() && time.Since(state.joinedAt) < 2*r.cfg.Timings.Rejoin {
			responsive = append(responsive, state.joined)
		}
	}
	return all, responsive
}

// namedPeers returns each peer whose name is known, once for each place at which it may be found.
func (r *rejoiner) namedPeers() (peers []Peer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for p := range r.peers {
		if p.Name != "" && r.allow(p.Name) {
			peers = append(peers, p)
		}
	}
	return peers
}

// tryNow makes the rejoiner try the missing peers immediately.
func (r *rejoiner) tryNow() { wakeup.Send(r.wake) }

func (r *rejoiner) recordJoined(p Peer, addr netip.AddrPort) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if state := r.peers[p]; state != nil {
		state.joined, state.joinedAt = addr.Addr(), time.Now()
	}
}

// recordResolved stores the addresses that an entry has resolved to. It returns those that have no entry of their own,
// so that a peer is tried only once at each address.
func (r *rejoiner) recordResolved(p Peer, targets []netip.AddrPort) []netip.AddrPort {
	r.mu.Lock()
	defer r.mu.Unlock()
	if state := r.peers[p]; state != nil {
		state.resolved = targets
	}
	return slices.DeleteFunc(slices.Clone(targets), func(addr netip.AddrPort) bool {
		literal := Peer{Name: p.Name, Addr: addr.String()}
		return literal != p && r.peers[literal] != nil
	})
}

// pause returns the delay before join attempt number n, counted from 0. After the quick first attempts, the
// delay is Rejoin with 20% jitter.
func (t Timings) pause(n int) time.Duration {
	if n < len(quickAttempts) {
		return quickAttempts[n]
	}
	return t.Rejoin*4/5 + rand.N(t.Rejoin*2/5)
}

func (r *rejoiner) run(ctx context.Context) {
	defer r.wg.Wait()
	for n := 0; ctx.Err() == nil; n++ {
		r.wait(ctx, r.cfg.Timings.pause(n))
		if ctx.Err() == nil {
			r.tryMissingPeers(ctx)
		}
	}
}

func (r *rejoiner) wait(ctx context.Context, pause time.Duration) {
	t := time.NewTimer(pause)
	defer t.Stop()
	select {
	case <-t.C:
	case <-r.wake:
	case <-ctx.Done():
	}
}

// handleAnnouncement handles a multicast announcement. If the peer is not a member, it is remembered and tried
// immediately.
func (r *rejoiner) handleAnnouncement(name, addr string) {
	if names, _ := r.liveNodes(); names[name] {
		return
	}
	r.remember(name, addr)
	r.tryNow()
}

// tryMissingPeers starts a join attempt for each missing peer that has no attempt in progress.
func (r *rejoiner) tryMissingPeers(ctx context.Context) {
	names, _ := r.liveNodes()
	r.mu.Lock()
	defer r.mu.Unlock()
	turns := map[string]int{}
	// Map iteration tries the peers in random order.
	for p, state := range r.peers {
		if state.isInProgress || names[p.Name] || p.Name != "" && !r.allow(p.Name) {
			continue
		}
		state.isInProgress = true
		// The entries of one peer share a turn.
		peer := cmp.Or(p.Name, p.Addr)
		if _, hasTurn := turns[peer]; !hasTurn {
			turns[peer] = len(turns) / joinsAtOnce
		}
		delay := time.Duration(turns[peer]*(r.cfg.scaleFactor()-1)) * joinPause
		r.wg.Go(func() {
			wakeup.Sleep(ctx, delay)
			if err := r.tryPeer(ctx, p); err != nil && ctx.Err() == nil {
				r.logJoinFailure(p, err)
			}
			r.mu.Lock()
			defer r.mu.Unlock()
			state.isInProgress = false
		})
	}
}

// tryPeer resolves a peer's address and joins the results, skipping addresses of current members. For a named
// peer, one successful join is enough. An unnamed join address may resolve to many nodes, so all are tried.
func (r *rejoiner) tryPeer(ctx context.Context, p Peer) error {
	targets, err := r.cfg.resolve(ctx, p.Addr)
	if err != nil {
		return err
	}
	var errs []error
	for _, addr := range r.recordResolved(p, targets) {
		if r.isMemberAt(addr) || ctx.Err() != nil {
			continue
		}
		err := r.beforeJoin(ctx, addr)
		// If beforeJoin was slow, another attempt may have found the peer in the meantime.
		if err == nil && !r.isMemberAt(addr) {
			err = r.join(addr)
		}
		if err == nil {
			r.recordJoined(p, addr)
		}
		if err == nil && p.Name != "" {
			return nil
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (r *rejoiner) isMemberAt(addr netip.AddrPort) bool {
	_, isTaken := r.liveNodes()
	return isTaken[addr]
}

// beforeJoin calls Secure.BeforeJoin if the nodes use certificates.
func (r *rejoiner) beforeJoin(ctx context.Context, addr netip.AddrPort) error {
	if r.cfg.Secure == nil {
		return nil
	}
	return r.cfg.Secure.BeforeJoin(ctx, addr.String())
}

// resolve returns the IP addresses that "host:port" currently resolves to.
func (c *Config) resolve(ctx context.Context, addr string) ([]netip.AddrPort, error) {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, err
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("address %s: %w", addr, err)
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.AddrPort{netip.AddrPortFrom(ip.Unmap(), uint16(n))}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	ips, err := c.Resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	var targets []netip.AddrPort
	for _, ip := range ips {
		targets = append(targets, netip.AddrPortFrom(ip.Unmap(), uint16(n)))
	}
	return targets, nil
}

// logJoinFailure logs why a peer cannot be joined. An unreachable peer is logged at debug level. A peer that
// closes the connection causes one warning, because it may have a different secret.
func (r *rejoiner) logJoinFailure(p Peer, err error) {
	// The text must be matched because memberlist does not wrap the original error.
	closedConnection := strings.Contains(err.Error(), "EOF") || strings.Contains(err.Error(), "reset by peer")
	if closedConnection && r.once.isFirst(p.Addr) {
		r.log.Warn("node cannot be joined: it closes the connection; it may have another cluster secret",
			"node", p.Name, "address", p.Addr)
	}
	r.log.Debug("node cannot be joined", "node", p.Name, "address", p.Addr, "error", err)
}
