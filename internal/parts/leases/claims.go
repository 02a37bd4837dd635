package leases

import (
	"fmt"
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// claim is a process of this node that has a lease or wants one.
type claim struct {
	child.Claim               // Spec is nil for a lease of an earlier daemon that no process has asked for yet
	since       time.Duration // of the first wish
	released    bool          // the loop is to give it back
	answer      child.Grant   // that the process has got last
	isWanted    bool          // the core asks for the lease
	cutOffUntil time.Duration // when the start last waited without a majority, 0 if it never did

	seized   bool   // an admin lets it run without a lease
	inGrace  bool   // it ran before its rule became QUORUM, and has had no lease yet
	takeover bool   // a lost node had the lease
	trouble  string // why the folder or the watchdog does not work, "" if they do

	held     lease.Held   // as the folder has it
	folder   fence.Folder // "" without a lease
	guarded  int          // the last pid that was entered there by the daemon
	watchdog *watchdog
	watched  time.Duration // when that was started

	watchdogErr error           // of the last start of the watchdog
	tripwire    *fence.Tripwire // nil without a folder
	refreshed   time.Duration   // when the tripwire was last refreshed
}

// Claim implements child.Leases.
func (p *Part) Claim(wish child.Claim) child.Grant {
	p.mu.Lock()
	defer p.mu.Unlock()
	name := wish.Spec.Namespec().String()
	c := p.claims[name]
	if c == nil {
		c = &claim{since: fence.Now(), inGrace: wish.PID != 0}
		p.claims[name] = c
	}
	if c.released && c.Due != wish.Due { // the next run of a job needs a lease of its own
		c.held.Until = 0
	}
	if c.released {
		c.since = fence.Now()
	}
	if c.released || wish.PID != 0 {
		c.cutOffUntil = 0
	}
	c.Claim = wish
	c.released = false
	c.inGrace = c.inGrace && wish.PID != 0
	c.answer = p.answer(name, c)
	p.nudge()
	return c.answer
}

// Release implements child.Leases.
func (p *Part) Release(ns process.Namespec) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c := p.claims[ns.String()]; c != nil {
		c.released = true
		c.seized = false
		p.nudge()
	}
}

// Inherited implements child.Leases. It does not depend on the loop, which may not run yet.
func (p *Part) Inherited(ns process.Namespec) *child.Grant {
	all, _ := locateFolders(p.base)
	folder := all.of(ns.String())
	token, _, err := folder.Lease()
	if err != nil {
		return nil
	}
	return &child.Grant{Folder: folder, Token: token, LastOwner: p.lastOwner(ns.String(), token)}
}

// lateRenewal is how long a renewal may be on its way. Only a later one proves that the owner lives: the Master may order a start before this node has
// noticed the loss of the owner, and would not order it again after a refusal.
const lateRenewal = time.Second

// answer says whether a process may run now.
func (p *Part) answer(name string, c *claim) (g child.Grant) {
	v, now := p.view.Load(), fence.Now()
	g.StopTime = min(c.Spec.StopTime(), p.base.Config.Supvisors.LeaseStopTime())
	stop := g.StopTime + fence.Margin + lease.TickPeriod(p.lease)
	if c.Due != 0 && c.PID == 0 && p.histories.get()[name].Schedule.Stopped {
		g.Refusal = "the job is stopped"
		return g
	}
	if held, isHeldBack := p.checkRejoined(c, now); isHeldBack {
		return held
	}
	g.LastOwner = p.lastOwner(name, c.held.Token)
	if c.folder != "" && c.held.Until-now > stop && (c.trouble == "" || c.PID != 0) {
		return child.Grant{Folder: c.folder, Token: c.held.Token, Takeover: c.takeover, LastOwner: g.LastOwner}
	}
	if v == nil { // the leases of the daemon before are still to be found
		if c.PID == 0 {
			g.Missing = "the lease"
		}
		return g
	}
	owner := v.Owners[name]
	switch {
	case owner.Until-owner.Lease > c.since+lateRenewal && p.livingOwner(v, c.Spec.Namespec()) != "":
		g.Refusal = p.livingOwner(v, c.Spec.Namespec())
	case c.seized, c.inGrace && now-c.since < 2*p.lease+majorityWait:
	case c.trouble != "":
		g.Missing = "a lease that can be kept (" + c.trouble + ")"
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
	case v.Opens > now:
		g.Missing = "the end of earlier leases, " + seconds(v.Opens-now)
		g.Kind = process.WaitForEarlierLeases
	case isFree(v, name, now) && p.needsTakeoverCheck(name, c):
		g.Missing = process.TakeoverCheckOption
		g.Kind = process.WaitForTakeoverCheck
	case owner.Node != "" && !owner.Mine:
		g.Missing = "the lease of " + owner.Node + ", " + seconds(min(owner.Until-now, owner.Lease))
	default:
		g.Missing = "the lease"
	}
	return g
}

func seconds(d time.Duration) string {
	return fmt.Sprintf("%d s", max(1, (d+time.Second-1)/time.Second))
}

// livingOwner says which other node has the lease and runs the process, "" for none. One that is lost or stops it is waited for.
func (p *Part) livingOwner(v *lease.View, ns process.Namespec) string {
	owner := v.Owners[ns.String()]
	cluster := p.base.Cluster.View()
	shown := cluster.Process(ns)
	if !v.Majority || owner.Node == "" || owner.Node == p.base.NodeName() || owner.Until <= fence.Now() ||
		shown == nil {
		return ""
	}
	for _, identifier := range shown.Running {
		if info := shown.At(identifier); cluster.Instance(identifier).Nick == owner.Node && info != nil &&
			info.State.IsRunning() && !info.Needy {
			return owner.Node + " owns it"
		}
	}
	return ""
}

// resume takes up the leases of an earlier image or daemon.
func (d *driver) resume() map[string]lease.Held {
	held := map[string]lease.Held{}
	for _, name := range d.folders.names() {
		c := d.claims[name]
		if c == nil {
			c = &claim{}
			d.claims[name] = c
		}
		_, unmarked := os.Stat(d.folders.seizedFile(name))
		c.folder = d.folders.of(name)
		c.seized = unmarked == nil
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

// ask tells the core what the processes want. A lease ends with all that it guards: what the watchdog has missed is killed here.
func (d *driver) ask() {
	d.core.AddHistories(d.histories.get())
	for name, c := range d.claims {
		if c.Spec == nil && d.isStarted() {
			p, unknown := d.base.Supervisor.Process(process.ParseNamespec(name))
			c.released = unknown != nil || p.Info.PID == 0 || !d.Ownership(p.Spec.Namespec()).Leased
		}
		if c.released || c.folder != "" && c.held.Until-fence.Margin <= fence.Now() {
			d.endLease(name, c)
		}
		if c.released {
			delete(d.claims, name)
		} else if c.Spec != nil {
			d.want(name, c)
		}
	}
}

func (d *driver) isStarted() bool {
	select {
	case <-d.base.Started:
		return true
	default:
		return false
	}
}

func (d *driver) endLease(name string, c *claim) {
	if !c.released && c.Due != 0 && c.Spec.CatchUp {
		d.core.Interrupt(name, c.held.Token)
	}
	if c.folder != "" && (c.Spec == nil || !c.released) {
		if err := c.folder.Kill(); err != nil {
			d.base.Cluster.Log.Error("the addresses of "+name+" stay after the end of its lease", "error", err)
		}
	} else if c.folder != "" {
		c.folder.KillProcesses() // Commands such as pre_start may have left some.
	}
	c.watchdog.stop()
	c.tripwire.Close()
	c.tripwire = nil
	c.refreshed = 0
	c.watched = 0
	if err := d.folders.of(name).Remove(); err != nil {
		d.base.Cluster.Log.Warn("the folder of the lease of "+name+" stays", "error", err)
	}
	c.folder = ""
	c.held = lease.Held{}
	c.watchdog = nil
	c.guarded = 0
	c.takeover = false
	d.core.Release(name)
}

// want has the core ask for a lease, unless the takeover_check has to pass first.
func (d *driver) want(name string, c *claim) {
	wasWanted := c.isWanted
	c.isWanted = !d.needsTakeoverCheck(name, c)
	if c.isWanted {
		d.core.Want(name, c.Due)
	} else if wasWanted {
		d.core.Release(name)
	}
}

// tend writes the leases down, and has the processes ask again whose answer has changed.
func (d *driver) tend(v *lease.View) {
	for name, c := range d.claims {
		if held, has := v.Held[name]; has {
			d.noteTrouble(name, c, d.keep(name, c, held))
		} else if owner := v.Owners[name]; !owner.Mine {
			c.takeover = owner.Node != "" || c.takeover && !v.Majority || v.Opens != 0
		}
		if c.PID == 0 && d.NoMajority() != "" {
			c.cutOffUntil = fence.Now()
		}
		if c.Spec != nil && d.answer(name, c) != c.answer {
			d.base.Supervisor.CheckLease(c.Spec.Namespec())
		}
	}
}
