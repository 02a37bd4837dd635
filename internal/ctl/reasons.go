package ctl

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// reasons asks why processes are not up that the cluster was to start, or are that it was to stop, by their short names. A server of
// Supervisor or Supvisors does not tell.
func (c *control) reasons(ctx context.Context) map[string]string {
	list, _ := c.records(ctx, "supvisors.get_process_reasons")
	all := make(map[string]string, len(list))
	for _, r := range list {
		all[r.clusterName()] = r.text("reason")
	}
	return all
}

// reasonsOf returns the hint for the fault of a start: the reason of the process, or those of the application or group, with that name. What holds for
// all of its processes is said once.
func (c *control) reasonsOf(ctx context.Context, name string) string {
	wanted := process.ParseNamespec(name)
	all := c.reasons(ctx)
	var reasons []string
	of := map[string][]string{} // the processes of a reason
	for _, short := range slices.Sorted(maps.Keys(all)) {
		p, why := process.ParseNamespec(short), all[short]
		if p == wanted {
			return why
		}
		if p.Group == wanted.Group && (wanted.WholeGroup() || !strings.Contains(name, ":")) {
			if of[why] == nil {
				reasons = append(reasons, why)
			}
			of[why] = append(of[why], short)
		}
	}
	if len(reasons) == 1 && len(of[reasons[0]]) > 1 {
		return reasons[0]
	}
	for i, why := range reasons {
		reasons[i] = strings.Join(of[why], ", ") + ": " + why
	}
	return strings.Join(reasons, "; ")
}
