package deploy

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// openMigrations returns the prepare_once commands of a subject that may be running, by node.
func (c clusterStatus) openMigrations(subject rollout.Subject) map[string]rollout.Migration {
	open := map[string]rollout.Migration{}
	for reporter, s := range c.nodes {
		for _, m := range s.Migrations {
			// A node that responds speaks for itself. A removed node neither responds nor counts as unreachable.
			isRelevant := m.Node == reporter || c.unreachable[m.Node] != nil
			if m.Subject == subject && isRelevant && m.Limit > open[m.Node].Limit {
				open[m.Node] = m
			}
		}
	}
	return open
}

// unreachedMajority returns the sorted names of the members that do not respond, if they are more than half of all.
func (c clusterStatus) unreachedMajority() (silent []string) {
	for _, node := range slices.Sorted(maps.Keys(c.unreachable)) {
		if !errors.Is(c.unreachable[node], errForeignCluster) {
			silent = append(silent, node)
		}
	}
	if 2*len(silent) <= len(c.nodes)+len(c.unreachable) {
		return nil
	}
	return silent
}

// admitMigration returns a fault if checkOpenMigrations refuses the prepare_once of an app or a release. The Migrator
// must have been chosen.
func (t *draftOrder) admitMigration(c clusterStatus, isForced bool) error {
	s := t.preflights[t.Nodes[0]]
	if t.Migrator != "" {
		s = t.preflights[t.Migrator]
	}
	if t.ReusesVersion || !s.Migrates {
		return nil
	}
	t.MigrationTimeout = time.Duration(s.PrepareTimeout) * time.Second
	if refusals := t.checkOpenMigrations(c, isForced); len(refusals) > 0 {
		return failedFault("%s", strings.Join(refusals, "\n"))
	}
	return nil
}

// checkOpenMigrations returns the reasons against running prepare_once while another one may be running: an earlier
// one, or one on the larger side of a partition. If isForced is true, it only adds warnings.
func (t *draftOrder) checkOpenMigrations(c clusterStatus, isForced bool) (refusals []string) {
	open := c.openMigrations(t.Subject)
	for _, node := range slices.Sorted(maps.Keys(open)) {
		title := t.Subject.Title(rollout.Version{Number: open[node].Number})
		remaining := open[node].Limit.Truncate(time.Second) + time.Second
		switch {
		case isForced:
			t.Warnings = append(t.Warnings, fmt.Sprintf("prepare_once of %s may still be running on %s", title, node))
		case c.unreachable[node] == nil:
			refusals = append(refusals,
				fmt.Sprintf("prepare_once of %s is still running on %s: wait until it ends, "+
					"or add --force if two migrations can safely run at once", title, node))
		default:
			refusals = append(refusals, fmt.Sprintf("prepare_once of %s may still be running on %s, which is unreachable: "+
				"wait until it returns or for %v, run remove-node %[2]s if it is gone for good, "+
				"or add --force to run another one now", title, node, remaining))
		}
	}
	if silent := c.unreachedMajority(); len(silent) > 0 {
		risk := fmt.Sprintf("this node reaches fewer than half of the members, and %s may run a prepare_once of their "+
			"own at the same time", strings.Join(silent, ", "))
		refusal := risk + ": wait until they return, run remove-node for each that is gone for good, " +
			"or add --force. That flag also skips the wait for an earlier prepare_once"
		switch {
		case isForced:
			t.Warnings = append(t.Warnings, risk)
		case t.Subject.Kind() == rollout.Set:
			refusals = append(refusals, refusal)
		default:
			refusals = append(refusals, refusal+", and continues if the spare replica fails")
		}
	}
	return refusals
}
