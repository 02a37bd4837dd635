package doctor

import (
	"strings"

	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
)

// UnenforcedLimits reports the cgroup limits that are configured for a running process but are not in effect.
func UnenforcedLimits(p *supervisor.Process) (found []Problem) {
	if p.Info.PID == 0 {
		return nil
	}
	name := p.Info.Namespec().String()
	limits := p.Spec.Cgroup
	if p.Info.WatchesMemoryMax {
		limits.MemoryMax = 0
	}
	for _, u := range cgroup.FindUnenforced("/", name, p.Info.PID, limits) {
		found = append(found, Problem{
			Severity: Warning,
			Check:    Limits,
			Name:     name,
			Problem:  "it runs without " + strings.Join(u.Options, " and ") + ", because " + u.Reason.Reason,
			Hint:     u.Reason.Hint,
			App:      p.Info.Group,
			Instance: strings.Join(u.Options, ","),
		})
	}
	return found
}
