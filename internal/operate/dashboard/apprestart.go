package dashboard

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// This file has the restarts of whole applications and of replicated programs. Package control carries them out as it
// does the shell's restart, and the forecasts only describe them.

// turns describes the replicas that an action restarts in turn.
type turns struct {
	// names has the names for package control. It is nil if the action restarts no replica in turn.
	names         []string
	stops, starts []Place
}

func (t *turns) add(place Place, isUp bool) {
	t.starts = append(t.starts, place)
	if isUp {
		t.stops = append(t.stops, place)
	}
}

// turnsOfApplication returns the turns of the target application on one node or, if node is empty, on all. They leave
// out jobs, manual tasks and stopped replicas.
func (s scenario) turnsOfApplication(node string) (t turns) {
	for _, p := range s.app.Processes {
		if program, _ := s.replicas.FindReplicas(p.Namespec); program == nil || !program.IsService() {
			continue
		}
		for _, at := range p.Infos {
			isElsewhere := node != "" && at.Identifier != node
			isUp := slices.Contains(p.Running, at.Identifier)
			if !isElsewhere && at.Info.State != process.Stopped && (isUp || len(p.Running) == 0) {
				t.add(Place{Process: p.Namespec.String(), Node: at.Identifier}, isUp)
				t.names = append(t.names, control.Literal(p.Namespec.String()))
			}
		}
	}
	t.names = slices.Compact(t.names)
	if t.names != nil && s.replicas.NamesApp(s.Target) {
		t.names = []string{s.Target}
	}
	return t
}

// turnsOfTarget returns the turns of the replicas that the target names, including the stopped ones.
func (s scenario) turnsOfTarget() (t turns) {
	_, replicas := s.replicas.FindReplicas(process.ParseNamespec(s.Target))
	for _, r := range replicas {
		if r.Identifier != "" {
			t.add(Place{Process: r.Name.String(), Node: r.Identifier}, r.Info != nil && r.Info.State.IsRunning())
		}
	}
	t.names = []string{control.Literal(s.Target)}
	return t
}

// withoutReplicas returns a scenario whose application has only the processes that are no replicas.
func (s scenario) withoutReplicas() scenario {
	app := *s.app
	app.Processes = slices.DeleteFunc(slices.Clone(app.Processes), func(p *cluster.ProcessView) bool { return p.IsReplica })
	s.app = &app
	return s
}

func (s scenario) restartApplication() (f Forecast) {
	switch {
	case s.isStandalone:
		return s.restartGroup()
	case len(s.view.ManagedProcessesOf(s.Target)) > 0 && !s.view.NamesApp(s.Target):
		f = s.restartByRules()
	default:
		for _, p := range s.withoutReplicas().app.Processes {
			if !p.RunsOnSchedule() && !s.view.SkipsTask(p.Namespec) {
				f.Stops = append(f.Stops, runningPlacements([]*cluster.ProcessView{p}, "")...)
			}
		}
		f.Starts = f.Stops
	}
	f.turns = s.turnsOfApplication("")
	return f
}

// restartByRules forecasts the shell's restart for the managed processes of an application.
func (s scenario) restartByRules() Forecast {
	f := Forecast{isByRules: true, restartsSequence: true}
	f.usesSequence = s.Strategy != "" && s.view.OrdersStartOf(s.Target)
	for _, p := range s.view.ManagedProcessesOf(s.Target) {
		running := runningPlacements([]*cluster.ProcessView{p}, "")
		if s.view.SkipsTask(p.Namespec) || len(running) == 0 && s.app.KeepsForUsers(p) {
			continue
		}
		f.Stops = append(f.Stops, running...)
		switch {
		case p.RunsOnSchedule():
		case len(running) == 1 && !f.usesSequence:
			f.Starts = append(f.Starts, running[0])
		default:
			f.Starts = append(f.Starts, Place{Process: p.Namespec.String()})
		}
	}
	f.Starts = withoutForbiddenNodes(s.view, f.Starts)
	return f
}

// restartApplication is the shell's restart with the name of an application. A group without rules has no such command
// for its plain processes, so those that run restart on their nodes.
func (d *Dashboard) restartApplication(ctx context.Context, r task) error {
	if !d.fixed.Clustered {
		return d.restartGroup(ctx, r)
	}
	if r.isByRules {
		o := d.newOperation(r.Target)
		o.runner.NamesApplications, o.runner.Strategy = true, r.Strategy
		o.messages = r.messages
		return o.run(ctx, ops.Restart)
	}
	if d.current().Application(r.Target) == nil {
		return d.operate(ctx, ops.Restart, r.Target+":*") // The operation reports the unknown name.
	}
	byNode := map[string][]Place{}
	var firstOfNode []Place
	for _, p := range r.Starts {
		if byNode[p.Node] == nil {
			firstOfNode = append(firstOfNode, p)
		}
		byNode[p.Node] = append(byNode[p.Node], p)
	}
	failures := runConcurrently(firstOfNode, func(p Place) error {
		onNode := r
		onNode.Node = p.Node
		return d.restartOnNode(ctx, onNode, byNode[p.Node], true)
	})
	if err := errors.Join(failures...); err != nil {
		return err
	}
	return d.restartInTurn(ctx, r)
}

// restartInTurn restarts the turns of a forecast, until the first failure. It takes the same identifiers as operate.
func (d *Dashboard) restartInTurn(ctx context.Context, r task, identifiers ...string) error {
	if r.turns.names == nil {
		return nil
	}
	o := d.newOperation(r.Target, identifiers...)
	o.request.Names = r.turns.names
	return o.run(ctx, ops.Restart)
}
