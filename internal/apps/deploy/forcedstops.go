package deploy

import (
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// takeForcedStops returns a warning for each program of an app whose processes have needed SIGKILL on this node since
// the last call.
func (d *driver) takeForcedStops(subject rollout.Subject) (warnings []string) {
	if subject.Kind() != rollout.App {
		return nil
	}
	specs := d.deps.Supervisor.TakeForcedStops(subject.Name())
	var names []string
	for i, spec := range specs {
		names = append(names, spec.Namespec().String())
		if i+1 < len(specs) && specs[i+1].Program == spec.Program {
			continue
		}
		warnings = append(warnings, fmt.Sprintf("warning: %s did not stop within %d s and needed SIGKILL: "+
			"raise stopwaitsecs, or make the program and its children exit on stopsignal",
			strings.Join(names, ", "), spec.StopWaitSecs))
		names = nil
	}
	return warnings
}
