package leases

import (
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
)

// saveRetry is the delay before a failed write of the lease state is retried.
const saveRetry = 5 * time.Second

// authority returns the fingerprint of the cluster's first certificate authority, which a rotation does not change.
// It returns "" for a node without certificates.
func (p *Part) authority() string {
	if p.deps.Identity == nil {
		return ""
	}
	return p.deps.Identity.Node.Bundle().Origin()
}

// loadSaved reads the node's lease state from disk. It discards the saved voters if they belong to another
// cluster.
func (p *Part) loadSaved() (saved lease.Saved) {
	err := p.deps.State.Load(stateFile, &saved)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.deps.Cluster.Log.Warn("cannot load the saved lease state (voters and last fencing token)", "error", err)
	}
	if current := p.authority(); saved.Authority != "" && current != "" && saved.Authority != current {
		saved.Voters = lease.VoterSet{}
	}
	saved.Authority = p.authority()
	return saved
}

// writeSaves writes each state from d.saves to disk until that channel is closed. It runs in its own goroutine,
// so that a slow disk cannot make a lease expire. The core acknowledges a set of voters only after it is on
// disk.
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
		d.step(func() {
			d.synced = saved.Voters
			d.core.Synced(saved.Voters)
		})
	}
}

// write saves the lease state, and reports whether it has reached the disk.
func (d *driver) write(saved lease.Saved) bool {
	c, state := d.deps.Cluster, d.deps.State
	isStandalone := !c.Options.Discovery && len(c.Options.Instances) == 1
	if isStandalone && slices.Equal(saved.Voters.Nicks, []string{c.Options.Instances[0].Nick}) {
		// A single node does not persist itself as the only voter, because that must not last when it joins a
		// cluster.
		saved.Voters = lease.VoterSet{}
	}
	if err := state.Save(stateFile, saved); err != nil {
		state.Keep(stateFile, saved)
		return false
	}
	_, isInMemory := state.Unwritten()[stateFile]
	return !isInMemory
}
