package rollout

import (
	"maps"
	"slices"
)

// A starting node first becomes synced: it learns which versions the cluster uses. It becomes ready, and starts its
// programs, once it has installed them. It does not wait for the versions of apps, which may take minutes to prepare.
// All programs of an app are replicas, and the Master starts none on a node for which Rollout.IsOutdated is true.

// Ready reports whether the node may start programs.
func (c *Core) Ready() bool { return c.ready }

// hasCaughtUp reports whether the node is ready, and has also installed the version of a subject that it missed while
// it was down, or has failed to.
func (c *Core) hasCaughtUp(subject Subject) bool { return c.ready && !c.lateApps[subject] }

// LateApps returns the apps with which a ready node is still catching up after its start, in sorted order.
func (c *Core) LateApps() []Subject { return slices.Sorted(maps.Keys(c.lateApps)) }

// StopWaiting makes a freshly started node proceed without waiting any longer for updates from its peers. It also ends
// the wait of those peers, so that the nodes which return from a power cut are ready for replicas at the same time.
func (c *Core) StopWaiting() {
	if c.isSynced {
		return
	}
	c.markSynced()
	for _, node := range slices.Sorted(maps.Keys(c.up)) {
		if !c.updates[node].IsSynced {
			c.notify(node)
		}
	}
}

// markSynced records that the node knows the versions of its cluster. It notifies the peers that have a different
// cluster identity, because they wait until this node is synced before they bring in their apps; see isEmptyCluster.
func (c *Core) markSynced() {
	c.isSynced = true
	for _, node := range slices.Sorted(maps.Keys(c.up)) {
		if c.foreign[node] {
			c.notify(node)
		}
	}
}

// haveAllPeersReported reports whether the node knows all its peers, and has an update from each.
func (c *Core) haveAllPeersReported() bool {
	peers := slices.AppendSeq(slices.Clone(c.cfg.Peers), maps.Keys(c.up))
	return !c.cfg.Discovery && !slices.ContainsFunc(peers, func(node string) bool { return !c.received[node] })
}

// updateReadiness derives ready and lateApps from the catch-up tasks that remain since the node's start.
func (c *Core) updateReadiness(all []*Rollout) {
	late := map[Subject]bool{}
	for _, r := range all {
		if c.hasCaughtUp(r.Subject) {
			continue
		}
		action, version := c.catchUpTask(r, c.inventories[r.Subject])
		if task, runs := c.tasks[r.Subject]; runs {
			action, version = task.Action, task.Version
		}
		switch {
		case action == 0:
		case c.ready || installsApp(r.Subject, action, version):
			late[r.Subject] = true
		default:
			return
		}
	}
	c.ready = true
	c.lateApps = late
}

// InstallsApp reports whether the task catches up with a version of an app. Core.Ready does not wait for such a task.
func (t *Task) InstallsApp() bool { return installsApp(t.Rollout.Subject, t.Action, t.Version) }

func installsApp(subject Subject, action Action, version Version) bool {
	return subject.Kind() == App && action == Adopt && version.Number > 0
}
