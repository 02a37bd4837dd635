package deploy

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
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

// admitMigration returns a fault if the request would run prepare_once while an earlier one may still be running.
// If isForced is true, it only adds a warning. The Migrator must have been chosen.
func (t *draftOrder) admitMigration(c clusterStatus, isForced bool) error {
	s := t.preflights[t.Nodes[0]]
	if t.Migrator != "" {
		s = t.preflights[t.Migrator]
	}
	if t.ReusesVersion || s.Migrates == nil || !*s.Migrates {
		return nil
	}
	t.MigrationTimeout = time.Duration(s.PrepareTimeout) * time.Second
	open := c.openMigrations(t.Subject)
	for _, node := range slices.Sorted(maps.Keys(open)) {
		title := t.Subject.Title(rollout.Version{Number: open[node].Number})
		remaining := open[node].Limit.Truncate(time.Second) + time.Second
		switch {
		case isForced:
			t.Warnings = append(t.Warnings, fmt.Sprintf("prepare_once of %s may still be running on %s", title, node))
		case c.unreachable[node] == nil:
			return failedFault("prepare_once of %s is still running on %s: wait until it ends, or add --force",
				title, node)
		default:
			return failedFault("prepare_once of %s may still be running on %s, which is lost: wait until it returns or "+
				"for %v, run remove-node %[2]s if it is gone for good, or add --force to run another one now",
				title, node, remaining)
		}
	}
	return nil
}
