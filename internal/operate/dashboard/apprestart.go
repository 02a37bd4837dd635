package dashboard

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// restartInTurn forecasts the restart of an app replica by replica, on one node or, if node is empty, on all. Such a
// restart leaves jobs, manual tasks and stopped replicas alone. The result is false unless the target is an app with a
// running service.
func (s scenario) restartInTurn(node string) (f Forecast, isApp bool) {
	for _, p := range s.app.Processes {
		program, _ := s.replicas.FindReplicas(p.Namespec)
		if program == nil || program.Definition.Version == 0 || !program.IsService() {
			continue
		}
		for _, at := range p.Infos {
			isElsewhere := node != "" && at.Identifier != node
			if isElsewhere || at.Info.State == process.Stopped {
				continue
			}
			place := Place{Process: p.Namespec.String(), Node: at.Identifier}
			isUp := slices.Contains(p.Running, at.Identifier)
			if isUp {
				f.Stops = append(f.Stops, place)
			}
			if isUp || len(p.Running) == 0 {
				f.Starts = append(f.Starts, place)
				f.inTurn = append(f.inTurn, place.Process)
			}
		}
	}
	f.inTurn = slices.Compact(f.inTurn)
	if s.replicas.NamesApp(s.Target) { // Otherwise the app shares its name with one of its programs.
		f.inTurn = []string{s.Target}
	}
	return f, len(f.Stops) > 0
}

// restartApp restarts an app replica by replica, until the first failure. It takes the same identifiers as operate.
func (d *Dashboard) restartApp(ctx context.Context, r task, identifiers ...string) error {
	o := d.newOperation(r.Target, identifiers...)
	o.request.Names = r.inTurn
	return o.run(ctx, ops.Restart)
}
