package leases

import (
	"maps"
	"os"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// tripwirePeriod is how often the tripwire is updated with new process groups. Polling is needed because Linux
// reports fork events only to root.
const tripwirePeriod = time.Second

// maintainLease updates the folder of a lease, and makes sure that its watchdog runs. After an error, the next
// step calls it again.
func (d *driver) maintainLease(name string, c *claim, held lease.Held) error {
	isDamaged := c.folder != "" && held != c.held && !c.folder.IsIntact()
	if c.folder == "" || isDamaged {
		if err := d.createFolder(name, c, held); err != nil {
			return err
		}
	}
	if c.PID != 0 && c.PID != c.guardedPID { // The process may have started without a lease.
		c.guardedPID = c.PID
		c.refreshedAt = 0
		guard := fence.Guard{Folder: c.folder, Token: held.Token, Cgroup: c.Cgroup, Addresses: c.Addresses}
		_ = guard.Adopt(c.PID) // An error means that the process has ended.
	}
	// The lease is not extended without a watchdog, so that the daemon stops the process before the lease
	// expires.
	if err := d.ensureWatchdog(c); err != nil {
		return err
	}
	if held == c.held {
		return nil
	}
	if err := c.folder.Extend(held.Token, held.Until); err != nil {
		return err
	}
	if held.Until/d.duration() != c.held.Until/d.duration() { // Prune the folder once per lease duration.
		c.folder.Prune()
	}
	c.held = held
	return nil
}

// createFolder creates the folder of a new lease, or recreates a folder that was removed.
func (d *driver) createFolder(name string, c *claim, held lease.Held) error {
	folder, err := d.folders.create(name)
	if err != nil {
		return err
	}
	if err := folder.Extend(held.Token, held.Until); err != nil {
		return err
	}
	if c.folder != "" {
		d.deps.Cluster.Log.Warn("the folder of the lease of " + name + " was missing, and has been created again")
	}
	_ = os.Remove(d.folders.seizedFile(name)) // The marker exists only after supervisorctl seize.
	c.folder = folder
	c.held = held
	c.guardedPID = 0
	c.seized = false
	c.inGrace = false
	return nil
}

// ensureWatchdog creates the tripwire of a lease if needed, and starts its watchdog unless that is running.
func (d *driver) ensureWatchdog(c *claim) error {
	var err error
	if c.tripwire == nil {
		c.tripwire, err = fence.NewTripwire(c.folder)
		if err != nil {
			return err
		}
	}
	now := fence.Now()
	if c.refreshedAt == 0 || now-c.refreshedAt >= tripwirePeriod {
		c.refreshedAt = now
		c.tripwire.Refresh()
	}
	if c.watchdog != nil && !c.watchdog.ended.Load() {
		return nil
	}
	if c.watchdogStartedAt == 0 || now-c.watchdogStartedAt >= lease.TickPeriod(d.duration()) {
		c.watchdogStartedAt = now
		c.watchdog, c.watchdogErr = d.startWatchdog(c.folder, c.tripwire)
	}
	return c.watchdogErr
}

// recordProblem stores the result of maintainLease in the claim, and logs when a problem appears or disappears.
func (d *driver) recordProblem(name string, c *claim, err error) {
	switch {
	case err != nil && c.problem == "":
		c.problem = err.Error()
		d.deps.Cluster.Log.Error(name + ": its lease cannot be kept: " + c.problem)
	case err == nil && c.problem != "":
		c.problem = ""
		d.deps.Cluster.Log.Info(name + ": its lease can be kept again")
	}
}

// Close implements base.Part. It closes only the daemon's ends of the tripwires: the watchdogs keep them open
// through an in-place upgrade.
func (p *Part) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.claims {
		c.tripwire.Close()
		c.tripwire = nil
	}
	return nil
}

// folderProblems returns an error for each process whose lease folder or watchdog does not work.
func (p *Part) folderProblems() []doctor.Problem {
	p.mu.Lock()
	defer p.mu.Unlock()
	var found []doctor.Problem
	for _, name := range slices.Sorted(maps.Keys(p.claims)) {
		if problem := p.claims[name].problem; problem != "" {
			found = append(found, doctor.Problem{
				Severity: doctor.Error,
				Check:    doctor.Disk,
				Problem:  "the lease of " + name + " cannot be kept, so the process cannot run here: " + problem,
				Hint: "remove that cause; the daemon keeps trying. If XDG_RUNTIME_DIR ends at logout, " +
					"run loginctl enable-linger",
				Instance: "lease " + name,
			})
		}
	}
	return found
}
