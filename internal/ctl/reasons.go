package ctl

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// fetchReasons returns the cluster's explanations, by process name, for processes that failed to start or stop
// as requested. The map is empty for a server that runs the original Supervisor or Supvisors.
func (c *control) fetchReasons(ctx context.Context) map[string]string {
	list, _ := c.callRecords(ctx, "supvisors.get_process_reasons")
	all := make(map[string]string, len(list))
	for _, r := range list {
		all[r.clusterName()] = r.text("reason")
	}
	return all
}

// explainFailedStart returns the cluster's reasons why the named process, group or application did not start. A
// reason that several processes share appears only once.
func (c *control) explainFailedStart(ctx context.Context, name string) string {
	wanted := process.ParseNamespec(name)
	all := c.fetchReasons(ctx)
	var reasons []string
	byReason := map[string][]string{} // This maps each reason to the processes that have it.
	for _, short := range slices.Sorted(maps.Keys(all)) {
		p, reason := process.ParseNamespec(short), all[short]
		if p == wanted {
			return reason
		}
		if p.Group == wanted.Group && (wanted.WholeGroup() || !strings.Contains(name, ":")) {
			if byReason[reason] == nil {
				reasons = append(reasons, reason)
			}
			byReason[reason] = append(byReason[reason], short)
		}
	}
	if len(reasons) == 1 && len(byReason[reasons[0]]) > 1 {
		return reasons[0]
	}
	for i, reason := range reasons {
		reasons[i] = strings.Join(byReason[reason], ", ") + ": " + reason
	}
	return strings.Join(reasons, "; ")
}
