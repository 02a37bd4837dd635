package gossip

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"
)

// A node that follows one run of a name refuses the requests of any other run of that name, provided that the followed
// run responds to a question that was sent after the other run had begun. An open stream proves nothing, because it
// outlives a host that has lost power. name.go describes what the refused run does.

// ownerWait is how long a request waits for the response of the followed run, in a small cluster.
const ownerWait = 3 * time.Second

// A Clone is a host that uses the name of another running node, and that this node therefore refuses.
type Clone struct {
	// Name is the identifier that both hosts use.
	Name string
	// Source is the IP address from which the clone connects. The address that it advertises may be the original's.
	Source string
	// Original is the "ip:port" of the host that owns the name.
	Original string
}

// Clones returns the clones that have recently contacted this node, sorted by name.
func (m *Membership) Clones() []Clone { return m.claimants.listClones() }

// claimants holds the runs that have asked for a name which another run had. It is safe for concurrent use.
type claimants struct {
	cfg  *Config
	mu   sync.Mutex
	runs map[readerID]*claimant
}

// claimant is the state of one such run. The mutex of claimants guards its fields.
type claimant struct {
	// requestedAt is the time of the run's last request.
	requestedAt time.Time
	// verdict is the result of the last finished query to the followed run.
	verdict nameVerdict
	// pendingSince is the time of the first request, or of the last response of the followed run.
	pendingSince time.Time
	// queried is closed when the query in progress has ended. It is nil if there is no such query.
	queried chan struct{}
	// clone describes the run as of its last refusal, which took place at refusedAt.
	clone     Clone
	refusedAt time.Time
	refusals  int
}

// judgeName returns the verdict on a name for a request of a peer.
//
// If the request is for a stream, a pending verdict ends after the time in which a silent node is lost. Otherwise a
// restarted node to which this node cannot connect would be refused for ever.
func (m *Membership) judgeName(r *http.Request, name string, isForStream bool) nameVerdict {
	id := readerID{name: PeerOf(r.Context()), epoch: r.URL.Query().Get("run")}
	var verdict nameVerdict
	if name == m.cfg.Name {
		verdict.Owner = m.describeSelf()
	} else if name == id.name && id.epoch != "" {
		verdict = m.consultFollowedRun(r.Context(), id, isForStream)
	}
	verdict.Source, _, _ = net.SplitHostPort(r.RemoteAddr)
	if name == id.name && id.epoch != "" && verdict.namesOtherThan(id.epoch) {
		m.claimants.recordRefusal(id, verdict)
	}
	return verdict
}

// describeSelf returns this node's claim to its name, which is zero if the node has yielded the name.
func (m *Membership) describeSelf() nameOwner {
	if m.name.hasYielded() {
		return nameOwner{}
	}
	return nameOwner{Epoch: m.cfg.Log.Epoch, Addr: m.CurrentAddr().String(), Followers: len(m.logServer.followers())}
}

// findOtherRun returns the joined member that has the name of a run, but another epoch.
func (m *Membership) findOtherRun(id readerID) (Member, bool) {
	member, _ := m.findMember(id.name)
	return member, member.Joined && member.Meta.Epoch != id.epoch
}

// consultFollowedRun finds out whether the run that this node follows in the place of id is still running.
func (m *Membership) consultFollowedRun(ctx context.Context, id readerID, isForStream bool) nameVerdict {
	followed, isOther := m.findOtherRun(id)
	if !isOther {
		return nameVerdict{}
	}
	queried := m.claimants.beginQuery(id, func() nameVerdict { return m.queryFollowedRun(followed) })
	select {
	case <-queried:
	case <-ctx.Done():
	case <-time.After(m.cfg.scaleTimeout(ownerWait)):
		// On a slow link, the query continues, and a later request gets its result.
	}
	verdict, pendingSince := m.claimants.lastVerdict(id)
	_, isOther = m.findOtherRun(id)
	isOverdue := time.Since(pendingSince) > m.cfg.scaleTimeout(max(m.cfg.NodeTimeout, defaultNodeTimeout))
	if !isOther || verdict.IsPending && isForStream && isOverdue {
		return nameVerdict{}
	}
	return verdict
}

// queryFollowedRun asks the host at the address of a member which run it is.
func (m *Membership) queryFollowedRun(followed Member) nameVerdict {
	verdict, err := m.cfg.queryName(m.ctx, Peer{Name: followed.Name, Addr: followed.Addr}, followed.Name)
	switch {
	case err == nil:
		return nameVerdict{Owner: verdict.Owner}
	case errors.Is(err, syscall.ECONNREFUSED), errors.Is(err, errBye), errors.Is(err, errUnauthorized):
		return nameVerdict{} // The followed run has ended.
	case errors.Is(err, errRelease07):
		return nameVerdict{} // The response may come from either run.
	}
	return nameVerdict{IsPending: true}
}

// touch returns the state of a run that has just sent a request. The caller must hold c.mu.
func (c *claimants) touch(id readerID) *claimant {
	maps.DeleteFunc(c.runs, func(_ readerID, run *claimant) bool {
		return time.Since(run.requestedAt) > 3*c.cfg.scaleTimeout(nameTimeout)
	})
	run := c.runs[id]
	if run == nil {
		run = &claimant{verdict: nameVerdict{IsPending: true}, pendingSince: time.Now()}
		c.runs[id] = run
	}
	run.requestedAt = time.Now()
	return run
}

// beginQuery calls query in the background, unless a query is in progress for the run. The returned channel is closed
// when lastVerdict has the result.
func (c *claimants) beginQuery(id readerID, query func() nameVerdict) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := c.touch(id)
	if run.queried != nil {
		return run.queried
	}
	run.queried = make(chan struct{})
	go func() {
		verdict := query()
		c.mu.Lock()
		defer c.mu.Unlock()
		run.verdict = verdict
		if !verdict.IsPending {
			run.pendingSince = time.Now()
		}
		close(run.queried)
		run.queried = nil
	}()
	return run.queried
}

func (c *claimants) lastVerdict(id readerID) (verdict nameVerdict, pendingSince time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := c.touch(id)
	return run.verdict, run.pendingSince
}

func (c *claimants) recordRefusal(id readerID, verdict nameVerdict) {
	c.mu.Lock()
	defer c.mu.Unlock()
	run := c.touch(id)
	run.clone = Clone{Name: id.name, Source: verdict.Source, Original: verdict.Owner.Addr}
	run.refusedAt = time.Now()
	run.refusals++
	if run.refusals == minRefusals {
		c.cfg.Logger.Warn("host refused: it has the name of a running node", "node", id.name,
			"address", verdict.Owner.Addr, "other", verdict.Source)
	}
}

// minRefusals is the number of refusals that make a run a Clone. A single request may come from a run that has ended.
const minRefusals = 2

func (c *claimants) listClones() (clones []Clone) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, run := range c.runs {
		if run.refusals >= minRefusals && time.Since(run.refusedAt) < c.cfg.scaleTimeout(nameTimeout) {
			clones = append(clones, run.clone)
		}
	}
	slices.SortFunc(clones, func(a, b Clone) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Source, b.Source))
	})
	return slices.Compact(clones)
}
