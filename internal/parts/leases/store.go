package leases

import (
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
)

// saveRetry is the time between two attempts to write the state to a disk that has refused it.
const saveRetry = 5 * time.Second

// authority returns the fingerprint of the cluster's authority, or "" for a node without certificates.
func (p *Part) authority() string {
	if p.base.Identity == nil {
		return ""
	}
	return p.base.Identity.Node.Fingerprint()
}

// loadSaved reads the state of the node. It drops the voters of another cluster.
func (p *Part) loadSaved() (saved lease.Saved) {
	err := p.base.State.Load(stateFile, &saved)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.base.Cluster.Log.Warn("the voters and the last fencing token are not known", "error", err)
	}
	if current := p.authority(); saved.Authority != "" && current != "" && saved.Authority != current {
		saved.Voters = lease.VoterSet{}
	}
	saved.Authority = p.authority()
	return saved
}

// writeSaves writes each state of d.saves until that channel is closed. It runs beside the turns, because a slow disk
// must not cost a lease. The core acknowledges voters only after they are on the disk.
func (d *driver) writeSaves() {
	var saved lease.Saved
	var retry <-chan time.Time
	for {
		select {
		case next, isOpen := <-d.saves:
			if !isOpen {
				return
			}
			saved = next
		case <-retry:
		}
		retry = nil
		if !d.write(saved) {
			retry = time.After(saveRetry)
			continue
		}
		d.turn(func() {
			d.synced = saved.Voters
			d.core.Synced(saved.Voters)
		})
	}
}

// write reports whether the state has reached the disk.
func (d *driver) write(saved lease.Saved) bool {
	c, state := d.base.Cluster, d.base.State
	isAlone := !c.Options.Discovery && len(c.Options.Instances) == 1
	if isAlone && slices.Equal(saved.Voters.Nicks, []string{c.Options.Instances[0].Nick}) {
		saved.Voters = lease.VoterSet{} // The node must not remain its own voter when it joins a cluster.
	}
	if err := state.Save(stateFile, saved); err != nil {
		state.Keep(stateFile, saved)
		return false
	}
	_, isInMemory := state.Held()[stateFile]
	return !isInMemory
}
