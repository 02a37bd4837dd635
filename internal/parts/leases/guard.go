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

// tripwirePeriod is how often the tripwire learns of new process groups. Linux tells only root of forks.
const tripwirePeriod = time.Second

// keep brings the folder of a lease up to date, and sees to its watchdog. It is called again after an error.
func (d *driver) keep(name string, c *claim, held lease.Held) error {
	if c.folder == "" || held != c.held && !c.folder.IsIntact() {
		if err := d.createFolder(name, c, held); err != nil {
			return err
		}
	}
	if c.PID != 0 && c.PID != c.guarded { // The process may have started without a lease.
		c.guarded = c.PID
		c.refreshed = 0
		guard := fence.Guard{Folder: c.folder, Token: held.Token, Cgroup: c.Cgroup, Addresses: c.Addresses}
		_ = guard.Adopt(c.PID) // An error means that the process has ended.
	}
	// Without a watchdog the lease is not extended, so the process is stopped before it ends.
	if err := d.keepWatchdog(c); err != nil {
		return err
	}
	if held == c.held {
		return nil
	}
	if err := c.folder.Extend(held.Token, held.Until); err != nil {
		return err
	}
	if held.Until/d.lease != c.held.Until/d.lease { // once in a lease
		c.folder.Prune()
	}
	c.held = held
	return nil
}

// createFolder creates the folder of a new lease, or of one whose folder was removed.
func (d *driver) createFolder(name string, c *claim, held lease.Held) error {
	folder, err := d.folders.make(name)
	if err != nil {
		return err
	}
	if err := folder.Extend(held.Token, held.Until); err != nil {
		return err
	}
	if c.folder != "" {
		d.base.Cluster.Log.Warn("the folder of the lease of " + name + " was missing, and has been created again")
	}
	_ = os.Remove(d.folders.seizedFile(name)) // It exists only after seize.
	c.folder = folder
	c.held = held
	c.guarded = 0
	c.seized = false
	c.inGrace = false
	return nil
}

// keepWatchdog gives a lease its tripwire and a living watchdog.
func (d *driver) keepWatchdog(c *claim) error {
	var err error
	if c.tripwire == nil {
		c.tripwire, err = fence.NewTripwire(c.folder)
		if err != nil {
			return err
		}
	}
	now := fence.Now()
	if c.refreshed == 0 || now-c.refreshed >= tripwirePeriod {
		c.refreshed = now
		c.tripwire.Refresh()
	}
	if c.watchdog != nil && !c.watchdog.ended.Load() {
		return nil
	}
	if c.watched == 0 || now-c.watched >= lease.TickPeriod(d.lease) {
		c.watched = now
		c.watchdog, c.watchdogErr = d.startWatchdog(c.folder, c.tripwire)
	}
	return c.watchdogErr
}

// noteTrouble records the result of keep, and logs when trouble begins and ends.
func (d *driver) noteTrouble(name string, c *claim, err error) {
	switch {
	case err != nil && c.trouble == "":
		c.trouble = err.Error()
		d.base.Cluster.Log.Error(name + ": its lease cannot be kept: " + c.trouble)
	case err == nil && c.trouble != "":
		c.trouble = ""
		d.base.Cluster.Log.Info(name + ": its lease can be kept again")
	}
}

// Close implements base.Part. It leaves the tripwires to the watchdogs, which hold them through an upgrade in place.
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
		if trouble := p.claims[name].trouble; trouble != "" {
			found = append(found, doctor.Problem{
				Severity: doctor.Error,
				Check:    doctor.Disk,
				Problem:  "the lease of " + name + " cannot be kept, so the process cannot run here: " + trouble,
				Cure: "remove that cause; the daemon keeps trying. If XDG_RUNTIME_DIR ends at logout, " +
					"run loginctl enable-linger",
			})
		}
	}
	return found
}
