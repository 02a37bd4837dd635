package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/identity"
)

// Displacement marks an inventory whose app has lost its name to the cluster that the node has joined. The node's next
// task is an Adopt of the zero version, in which the driver sets the app's files aside.
type Displacement struct {
	// Move is the ID of the node's move.
	Move string `json:"move"`
	// Rollout identifies the cluster's last roll-out of the app at that time.
	Rollout ID `json:"rollout"`
	// KeepsData is true if both apps have a common past, so that the shared data belongs to the cluster's app too.
	KeepsData bool `json:"keeps_data,omitempty"`
}

// IsDisplaced reports whether the node still has to set the files of the app aside.
func (h Inventory) IsDisplaced() bool { return h.Displacement.Move != "" }

// AppSummary returns what the cluster core must know about the apps of the node; see cluster.LocalAppSummary.
func (s Saved) AppSummary() identity.AppSummary {
	summary := identity.AppSummary{Cluster: s.Identity.ID, Apps: appNames(s.Rollouts), Move: s.Move}
	summary.Completed, summary.Pending = s.witnessedCommands()
	summary.Installed = s.installedVersions()
	summary.ForeignData = s.findForeignData()
	return summary
}

// installedVersions returns the field Installed of an identity.AppSummary.
func (s Saved) installedVersions() map[string]identity.Installed {
	versions := map[string]identity.Installed{}
	for _, r := range s.Rollouts {
		committed := s.Inventories[r.Subject].Committed
		if !IsOfApp(r) || committed.Number == 0 {
			continue
		}
		installed := identity.Installed{Sum: committed.Sum}
		if committed.Is(r.Complete()) {
			installed.Clock = r.commandClock()
		}
		versions[r.Subject.Name()] = installed
	}
	return versions
}

// DeployedApps returns the names of the apps that have a complete version.
func (s Saved) DeployedApps() []string {
	return appNames(slices.DeleteFunc(slices.Clone(s.Rollouts), func(r Rollout) bool { return r.Complete().Number == 0 }))
}

func appNames(rollouts []Rollout) (names []string) {
	for _, r := range rollouts {
		if IsOfApp(r) {
			names = append(names, r.Subject.Name())
		}
	}
	return names
}

// FateOfApp returns what becomes of a newcomer's app in a cluster with the given roll-outs.
func FateOfApp(name string, cluster []Rollout) identity.Fate {
	claim := identity.NoClaim
	// Apps and releases share their names.
	if slices.ContainsFunc(cluster, func(r Rollout) bool { return r.Subject.Kind() != Set && r.Subject.Name() == name }) {
		claim = identity.HasApp
	}
	return identity.Decide(identity.HasApp, claim)
}

// losesNothing reports whether a cluster would adopt all the roll-outs of a newcomer, with all their domains. The apps
// that a standalone daemon has undeployed do not count.
func losesNothing(newcomer Identity, own, cluster []Rollout) bool {
	return !slices.ContainsFunc(own, func(r Rollout) bool {
		isGone := newcomer.Standalone && r.Complete().Number == 0
		_, losesDomain := r.yieldClaims(cluster)
		return !IsOfApp(r) || losesDomain || !isGone && FateOfApp(r.Subject.Name(), cluster) == identity.SetAside
	})
}

// shouldBringApps reports whether this node should move to the sender of an update although neither side is clearly the
// real cluster, because the move costs nothing. holders is the number of live nodes on the sender's side.
func (c *Core) shouldBringApps(n Update, holders int) bool {
	own := c.Saved().Rollouts
	switch {
	case !losesNothing(c.identity, own, n.Rollouts), n.Identity.Standalone && !c.identity.Standalone:
		return false
	case holders > 1 || !losesNothing(n.Identity, n.Rollouts, own):
		// The sets and releases of a stranger must not reach a cluster this way.
		return c.identity.Standalone || hasOnlyApps(n.Rollouts)
	}
	return n.Identity.ID < c.identity.ID
}

// yieldsToMaster decides between two standalone daemons of which each would lose an app to the other. The Master stays,
// because the cluster runs the replicas with the Master's settings.
func (c *Core) yieldsToMaster(n Update) bool {
	own := c.Saved().Rollouts
	return c.master == n.From && hasOnlyApps(own) && !losesNothing(n.Identity, n.Rollouts, own)
}

func hasOnlyApps(rollouts []Rollout) bool { return len(appNames(rollouts)) == len(rollouts) }

// isEmptyCluster reports whether the sender of an update belongs to an established cluster that has no roll-outs. The
// sender alone cannot tell, because it may have missed them.
func (c *Core) isEmptyCluster(n Update) bool {
	for node := range c.up {
		if !c.received[node] || len(c.updates[node].Rollouts) > 0 {
			return false
		}
	}
	return n.Identity.Shared && n.IsSynced
}

// moveApps decides the fate of each local app in the cluster of an update's sender, and records the move.
func (c *Core) moveApps(n Update) {
	own, found := appNames(c.Saved().Rollouts), appNames(n.Rollouts)
	if len(own)+len(found) == 0 {
		return
	}
	c.move = identity.Move{ID: c.cfg.NewID(), Found: found}
	for _, name := range own {
		if FateOfApp(name, n.Rollouts) == identity.Adopt {
			c.move.Adopted = append(c.move.Adopted, name)
			subject := NewSubject(App, name)
			adopted, _ := c.rollouts[subject].yieldClaims(n.Rollouts)
			c.setRollout(subject, &adopted)
			continue
		}
		c.move.Displaced = append(c.move.Displaced, name)
		c.displace(NewSubject(App, name), n.Rollouts)
	}
}

// displace gives up the roll-out of a local app, and marks its files unless the cluster uses the very same version.
func (c *Core) displace(subject Subject, cluster []Rollout) {
	c.setRollout(subject, nil)
	var theirs Rollout
	if at := slices.IndexFunc(cluster, func(r Rollout) bool { return r.Subject == subject }); at >= 0 {
		theirs = cluster[at]
	}
	h := c.inventories[subject]
	if h.InUse().Number == 0 { // The mark of a sticky app outlives its undeploy.
		h.HasForeignMark, h.NeedsPrune = true, true
		c.setInventory(subject, h)
		return
	}
	if h.IsDisplaced() || h.InUse().isSameDeploy(theirs.Complete()) {
		return
	}
	h.Displacement = Displacement{
		Move:    c.move.ID,
		Rollout: theirs.ID,
		KeepsData: slices.ContainsFunc(h.Retained, theirs.To.isSameDeploy) ||
			slices.ContainsFunc(h.Retained, theirs.From.isSameDeploy),
	}
	h.Report = Report{}
	h.Behind = ""
	c.setInventory(subject, h)
}

// isSameDeploy is like Is, but tells apart two deploys of one archive in different clusters.
func (v Version) isSameDeploy(other Version) bool { return v.Is(other) && v.Since == other.Since }
