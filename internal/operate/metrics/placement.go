package metrics

import (
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// placements reports what decides where each process runs, and whether its state on this node still counts. v is nil for
// a standalone daemon.
func (s sink) placements(list []supervisor.Counted, v *cluster.View) {
	for i := range list {
		info := &list[i].Info
		placement := "local"
		if list[i].Spec.Replica != nil {
			placement = "replicas"
		} else if p := findManaged(v, info.Namespec()); p != nil {
			placement = "rules"
			s.flag(processSuperseded, !info.State.IsRunning() && isSuperseded(v, p), info.Group, info.Name)
		}
		s.put(processInfo, 1, info.Group, info.Name, info.Program, placement)
	}
}

// findManaged returns the cluster's view of a process, or nil if no rules place it.
func findManaged(v *cluster.View, name process.Namespec) *cluster.ProcessView {
	if v == nil {
		return nil
	}
	if app := v.Application(name.Group); app == nil || !app.Rules.Managed {
		return nil
	}
	return v.Process(name)
}

// isSuperseded reports whether doctor judges a managed process by the copy on another node, and that copy has not failed.
func isSuperseded(v *cluster.View, p *cluster.ProcessView) bool {
	last := doctor.LatestCopy(p)
	return last != nil && last.Identifier != v.Self.Identifier && !doctor.Failed(last.Info.State, last.Info.Expected)
}
