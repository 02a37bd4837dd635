package leases

import (
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// claim is the state of a local process that holds a lease or is waiting for one. It is guarded by Part.mu. All
// times are readings of fence.Now.
type claim struct {
	// Claim is the latest request of the process. Its Spec is nil for a lease that was restored from an earlier
	// run of the daemon and that no process has claimed yet.
	child.Claim
	// requestedAt is when the process first asked for the lease.
	requestedAt time.Duration
	// released is true if the next step of the driver must give up the lease.
	released bool
	// lastGrant is the last response that the process received from Claim.
	lastGrant child.Grant
	// isWanted is true while the lease core is trying to acquire the lease.
	isWanted bool
	// lastCutOffAt is the last time at which the start waited without a majority of voters, or 0 if it never
	// did.
	lastCutOffAt time.Duration
	// setDelay is the last result of Sets.CheckLease, and delayedAt the time from which catchUpWait counts.
	setDelay  process.LeaseChecked
	delayedAt time.Duration

	// seized is true if an administrator has forced the process to run without a lease.
	seized bool
	// inGrace is true if the process was running before its rule changed to QUORUM, and has had no lease yet.
	inGrace bool
	// takeover is true if the previous holder of the lease was a node that was lost.
	takeover bool
	// problem is the reason why the lease folder or the watchdog does not work, or "" if both work.
	problem string

	// held is the lease as it was last written to the lease folder.
	held lease.Held
	// folder is the lease folder, or "" while the process has no lease.
	folder fence.Folder
	// guardedPID is the last PID that the daemon registered in the lease folder.
	guardedPID int
	watchdog   *watchdog
	// watchdogStartedAt is the time of the last attempt to start the watchdog.
	watchdogStartedAt time.Duration

	// watchdogErr is the error of the last attempt to start the watchdog.
	watchdogErr error
	// tripwire is nil while the process has no lease folder.
	tripwire *fence.Tripwire
	// refreshedAt is when the tripwire was last refreshed, or 0 to force a refresh.
	refreshedAt time.Duration
}

// Claim implements child.Leases.
func (p *Part) Claim(request child.Claim) child.Grant {
	p.mu.Lock()
	defer p.mu.Unlock()
	name := request.Spec.Namespec().String()
	c := p.claims[name]
	if c == nil {
		c = &claim{requestedAt: fence.Now(), inGrace: request.PID != 0}
		p.claims[name] = c
	}
	if c.released && c.Due != request.Due { // Each run of a scheduled job needs its own lease.
		c.held.Until = 0
	}
	if c.released {
		c.requestedAt = fence.Now()
	}
	if c.released || request.PID != 0 {
		c.lastCutOffAt = 0
	}
	c.Claim = request
	c.released = false
	c.inGrace = c.inGrace && request.PID != 0
	c.lastGrant = p.computeGrant(name, c)
	p.wake()
	p.wakeLoop()
	return c.lastGrant
}

// Release implements child.Leases.
func (p *Part) Release(ns process.Namespec) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.claims[ns.String()]; c != nil {
		c.released = true
		c.seized = false
		p.wakeLoop()
	}
}

// Inherited implements child.Leases. It does not depend on the loop, which may not run yet.
func (p *Part) Inherited(ns process.Namespec) *child.Grant {
	all, _ := locateFolders(p.deps)
	folder := all.folderOf(ns.String())
	token, _, err := folder.Lease()
	if err != nil {
		return nil
	}
	return &child.Grant{Folder: folder, Token: token, LastOwner: p.lastOwner(ns.String(), token)}
}

// lateRenewal returns how long a lease renewal may be in transit. Only a renewal that arrives more than this after a
// claim proves that the owner is alive. The Master may order a start before this node has noticed the loss of
// the owner, and would not repeat the order after a rejection.
func (p *Part) lateRenewal() time.Duration {
	return max(time.Second, lease.LeaderTimeout(p.duration()))
}

// computeGrant decides whether a process may run, must wait, or is rejected. The caller must hold p.mu.
func (p *Part) computeGrant(name string, c *claim) (g child.Grant) {
	v, now := p.view.Load(), fence.Now()
	limit := config.StopTimeWithoutLease(c.Spec, p.duration())
	// A stop for a lost lease does not wait for requests.
	g.StopTime = min(c.Spec.StopTimeout()-c.Spec.RequestTimeout, limit)
	stop := g.StopTime + fence.Margin + lease.TickPeriod(p.duration())
	if c.Due != 0 && c.PID == 0 && p.LocalOwnership(c.Spec).Job.Stopped {
		g.Refusal = "the job is stopped"
		return g
	}
	if held, isHeldBack := p.checkRejoined(c, now); isHeldBack {
		return held
	}
	g.LastOwner = p.lastOwner(name, c.held.Token)
	outlastsStop := c.held.Until-now > stop
	isStartBlocked := c.problem != "" && c.PID == 0
	if c.folder != "" && outlastsStop && !isStartBlocked {
		return child.Grant{Folder: c.folder, Token: c.held.Token, Takeover: c.takeover, LastOwner: g.LastOwner}
	}
	if v == nil { // The loop has not yet restored the leases from the daemon's previous run.
		if c.PID == 0 {
			g.Missing = "the lease"
		}
		return g
	}
	owner := v.Owners[name]
	switch {
	case owner.Until-owner.Lease > c.requestedAt+p.lateRenewal() && p.describeLiveOwner(v, c.Spec.Namespec()) != "":
		g.Refusal = p.describeLiveOwner(v, c.Spec.Namespec())
	case c.seized, c.inGrace && now-c.requestedAt < 2*p.duration()+majorityWait:
	case c.problem != "":
		g.Missing = "a lease that can be kept (" + c.problem + ")"
	case v.Majority && isRunOver(v, name, c.Due):
		g.Refusal = "this run is over"
	case !v.Majority || c.folder != "":
		g.Missing = process.Majority
		g.Kind = process.WaitForMajority
		if p.NoMajority() != "" {
			g.Missing = "the lease"
			g.Kind = process.WaitForLease
			g.Culprit = process.Majority
		}
	case c.setDelay != process.LeaseChecked{}:
		g.LeaseChecked = c.setDelay
	case v.GrantsAt > now:
		g.Missing = "the end of earlier leases, " + formatSeconds(v.GrantsAt-now)
		g.Kind = process.WaitForEarlierLeases
	case isFree(v, name, now) && p.needsTakeoverCheck(name, c):
		g.Missing = process.TakeoverCheckOption
		g.Kind = process.WaitForTakeoverCheck
	case owner.Node != "" && !owner.Mine:
		g.Missing = "the lease of " + owner.Node + ", " + formatSeconds(min(owner.Until-now, owner.Lease))
	default:
		g.Missing = "the lease"
	}
	return g
}

func formatSeconds(d time.Duration) string {
	return fmt.Sprintf("%d s", max(1, (d+time.Second-1)/time.Second))
}

// describeLiveOwner returns a message that names the other node which holds the lease and runs the process. It
// returns "" if there is no such node, or if the owner is lost or is stopping the process, so that the caller
// waits for the lease.
func (p *Part) describeLiveOwner(v *lease.View, ns process.Namespec) string {
	owner := v.Owners[ns.String()]
	cluster := p.deps.Cluster.View()
	processView := cluster.Process(ns)
	if !v.Majority || owner.Node == "" || owner.Node == p.deps.Cluster.Nick() || owner.Until <= fence.Now() ||
		processView == nil {
		return ""
	}
	for _, identifier := range processView.Running {
		if info := processView.At(identifier); cluster.Instance(identifier).Nick == owner.Node && info != nil &&
			info.State.IsRunning() && !info.WaitsForOthers {
			return owner.Node + " owns it"
		}
	}
	return ""
}

// restoreLeases reads the leases that this node held before a restart or an in-place upgrade.
func (d *driver) restoreLeases() map[string]lease.Held {
	held := map[string]lease.Held{}
	for _, name := range d.folders.names() {
		c := d.claims[name]
		if c == nil {
			c = &claim{}
			d.claims[name] = c
		}
		_, statErr := os.Stat(d.folders.seizedFile(name))
		c.folder = d.folders.folderOf(name)
		c.seized = statErr == nil
		c.inGrace = false
		if token, until, err := c.folder.Lease(); err == nil {
			c.held = lease.Held{Token: token, Until: until}
			held[name] = c.held
		} else if c.seized {
			c.folder = ""
		}
	}
	return held
}

// syncClaims passes the processes' lease requests to the core, and ends the leases that were released or are
// about to expire. Ending a lease kills any of its processes that the watchdog missed.
func (d *driver) syncClaims() {
	d.core.AddHistories(d.histories.get())
	// Many claims may wait at once, but most steps have none that does.
	owners := sync.OnceValue(func() map[process.Namespec]string { return findOwners(d.view.Load(), fence.Now()) })
	for name, c := range d.claims {
		if c.Spec == nil && d.isStarted() {
			p, lookupErr := d.deps.supervisor.Process(process.ParseNamespec(name))
			c.released = lookupErr != nil || p.Info.PID == 0 || !d.LocalOwnership(p.Spec).Leased
		}
		if c.released || c.folder != "" && c.held.Until-fence.Margin <= fence.Now() {
			d.endLease(name, c)
		}
		if c.released {
			delete(d.claims, name)
		} else if c.Spec != nil {
			d.checkSets(c, owners)
			d.requestLease(name, c)
		}
	}
}

func (d *driver) isStarted() bool {
	select {
	case <-d.deps.Started:
		return true
	default:
		return false
	}
}

func (d *driver) endLease(name string, c *claim) {
	if !c.released && c.Due != 0 && c.Spec.CatchUp {
		d.core.Interrupt(name, c.held.Token)
	}
	d.storeSucceededRun(name, c)
	if c.folder != "" && (c.Spec == nil || !c.released) {
		if err := c.folder.Kill(); err != nil {
			d.deps.Cluster.Log.Error("cannot remove the addresses of "+name+" after its lease ended", "error", err)
		}
	} else if c.folder != "" {
		c.folder.KillProcesses() // Hooks such as pre_start may have left processes behind.
	}
	c.watchdog.stop()
	c.tripwire.Close()
	c.tripwire = nil
	c.refreshedAt = 0
	c.watchdogStartedAt = 0
	if err := d.folders.folderOf(name).Remove(); err != nil {
		d.deps.Cluster.Log.Warn("the folder of the lease of "+name+" stays", "error", err)
	}
	c.folder = ""
	c.held = lease.Held{}
	c.watchdog = nil
	c.guardedPID = 0
	c.takeover = false
	d.core.Release(name)
}

// requestLease makes the core acquire a lease, unless the takeover_check command has to pass first, or the node may
// have missed a set, a move or a new version of the replica.
func (d *driver) requestLease(name string, c *claim) {
	wasWanted := c.isWanted
	c.isWanted = !d.needsTakeoverCheck(name, c) && !d.mayBeStale(c) && c.setDelay == process.LeaseChecked{}
	if c.isWanted {
		d.core.Acquire(name, c.Due)
	} else if wasWanted {
		d.core.Release(name)
	}
}

// updateClaims writes the held leases to their folders, and notifies each process whose grant has changed.
func (d *driver) updateClaims(v *lease.View) {
	for name, c := range d.claims {
		if held, has := v.Held[name]; has {
			d.recordProblem(name, c, d.maintainLease(name, c, held))
		} else if owner := v.Owners[name]; !owner.Mine {
			c.takeover = owner.Node != "" || c.takeover && !v.Majority || v.GrantsAt != 0
		}
		if c.PID == 0 && d.NoMajority() != "" {
			c.lastCutOffAt = fence.Now()
		}
		if c.Spec != nil && d.computeGrant(name, c) != c.lastGrant {
			d.deps.supervisor.CheckLease(c.Spec.Namespec())
		}
	}
}
