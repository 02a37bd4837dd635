package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// ListUnsavedReplicas asks for the replicas whose last start or stop no node could write to disk. The result is a
// []string with their namespecs, and with those of their programs.
type ListUnsavedReplicas struct{}

func (ListUnsavedReplicas) request() {}

func (s *replicaScheduler) listUnsaved() (names []string) {
	if s.self.settings.storeError == "" {
		return nil
	}
	isUnsaved := map[settings.Key]bool{}
	for _, r := range s.settings.current.MissingIn(s.self.settings.stored) {
		hasStored := func(n *node) bool { return s.settings.hasOnDisk(n, []settings.Record{r}) }
		isUnsaved[r.Key] = !slices.ContainsFunc(s.nodes, hasStored)
	}
	for _, p := range s.programs {
		if p.view == nil {
			continue
		}
		for _, v := range p.view.Replicas {
			isAffected := func(suffix string) bool { return isUnsaved[runKey(p.name, suffix)] }
			if slices.ContainsFunc([]string{"", indexSuffix(v.Index), nickSuffix(v.Nick)}, isAffected) {
				names = append(names, p.name.String(), v.Name.String())
			}
		}
	}
	return names
}

// isAppliedEverywhere reports whether all nodes that are up have the records, on disk or in memory.
func (s *settingsStore) isAppliedEverywhere(records []settings.Record) bool {
	lacksRecords := func(n *node) bool { return !s.sharesLineage(n) || !n.settings.applies(records) }
	return !slices.ContainsFunc(s.nodesWithout(records), lacksRecords)
}
