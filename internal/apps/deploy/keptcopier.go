package deploy

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// keptCopier copies the earlier versions that other nodes keep, so that a rollback does not depend on the hosts that
// once ran them. It works beside the tasks of the core, and so delays neither programs nor roll-outs.
type keptCopier struct {
	driver *driver
	// wanted receives a signal when a leaving node has versions that this node lacks.
	wanted chan struct{}
	// failures maps a subject to the error of its last attempt.
	failures sync.Map
	// handled holds the roll-out after which each subject was last examined. Only run uses it.
	handled map[rollout.Subject]keptState
}

// keptState is the part of a roll-out that decides which earlier versions exist.
type keptState struct {
	id                   rollout.ID
	maxNumber, displaced int
}

func newKeptCopier(d *driver) *keptCopier {
	return &keptCopier{driver: d, wanted: make(chan struct{}, 1), handled: map[rollout.Subject]keptState{}}
}

// run examines each subject once after each roll-out, and retries failures with backoff, until the daemon stops.
func (k *keptCopier) run() {
	if !k.driver.canHavePeers() {
		return
	}
	var timer backoff
	for {
		now := k.driver.snapshot()
		k.copySettled(now)
		var failed []rollout.Subject
		for subject := range k.failures.Range {
			failed = append(failed, subject.(rollout.Subject))
		}
		if len(failed) > 0 {
			timer.start()
		} else {
			timer = backoff{}
		}
		select {
		case <-now.stale:
		case <-k.wanted:
			clear(k.handled)
		case <-timer.due:
			timer.due = nil
			for _, subject := range failed {
				delete(k.handled, subject)
			}
		case <-k.driver.ctx.Done():
			return
		}
	}
}

// copySettled examines the subjects that have settled since they were last examined.
func (k *keptCopier) copySettled(now *snapshot) {
	d := k.driver
	status := sync.OnceValue(func() clusterStatus { return d.collectStatus(d.ctx) })
	for _, r := range now.Rollouts {
		h := now.Inventories[r.Subject]
		last, wasHandled := k.handled[r.Subject]
		state := keptState{id: r.ID, maxNumber: r.MaxNumber, displaced: len(r.Displaced)}
		if state == last || !r.IsSettled(h) || d.subjectSkipReason(r.Subject) != "" || len(d.members(d.view()).up) == 0 {
			continue
		}
		k.handled[r.Subject] = state
		// A node that has seen each roll-out since it last asked its peers knows all versions.
		_, hasFailed := k.failures.Load(r.Subject)
		mayLackVersions := !wasHandled || hasFailed || r.ID.Serial != last.id.Serial+1
		var peers clusterStatus
		if mayLackVersions && h.Committed.Number > 0 && len(h.Retained) < r.MaxNumber {
			peers = status()
		}
		if err := errors.Join(k.copyVersions(r, h, peers), k.copyDisplaced(r)); err != nil {
			d.deps.Log.Debug("cannot copy the earlier versions", "subject", r.Subject, "error", err)
			k.failures.Store(r.Subject, err)
		} else {
			k.failures.Delete(r.Subject)
		}
	}
}

// copyVersions fetches and records the earlier versions of a subject that this node should have.
func (k *keptCopier) copyVersions(r rollout.Rollout, h rollout.Inventory, peers clusterStatus) (err error) {
	d, name := k.driver, r.Subject.Name()
	content := d.kinds[r.Subject.Kind()]
	selected := content.selectKept(name, h, peers.offeredVersions(r))
	var copied []rollout.Version
	for _, v := range slices.Backward(selected) {
		if v.Is(h.Committed) || slices.ContainsFunc(h.Retained, v.Is) && content.hasKept(name, v) {
			continue
		}
		if fetchErr := content.fetchKept(d.ctx, name, v); fetchErr != nil {
			err = errors.Join(err, fmt.Errorf("fetch %s: %w", r.Subject.Title(v), fetchErr))
			continue
		}
		copied = append(copied, v)
	}
	if len(copied) > 0 {
		isRecorded := false
		d.dispatch(func(c *rollout.Core) { isRecorded = c.Retain(r.Subject, r.ID, copied) })
		if !isRecorded || slices.ContainsFunc(copied, func(v rollout.Version) bool { return !content.hasKept(name, v) }) {
			return errors.New("a roll-out has interrupted the copy")
		}
		d.deps.Log.Info("the node has copied earlier versions", "subject", r.Subject, "count", len(copied))
	}
	if err == nil && len(selected) > 0 && len(peers.unreachable) > 0 {
		return errors.New("some nodes did not respond, and they may have more versions")
	}
	return err
}

// offeredVersions returns the versions of a roll-out's subject that the nodes retain. Those of nodes that are up to date
// come first, because two sides of a partition may have used the same number.
func (c clusterStatus) offeredVersions(r rollout.Rollout) (all []rollout.Version) {
	for _, node := range slices.Sorted(maps.Keys(c.nodes)) {
		if h := c.nodes[node].Inventories[r.Subject]; h.Committed.Is(r.Complete()) {
			all = slices.Concat(h.Retained, all)
		} else {
			all = append(all, h.Retained...)
		}
	}
	return slices.DeleteFunc(all, func(v rollout.Version) bool { return v.Number > r.MaxNumber || r.HasDisplaced(v) })
}
