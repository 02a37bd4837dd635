package dashboard

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// Forecast lists the expected effects of an action on processes. The page shows it for confirmation, and the
// job executes it and compares it with the result.
type Forecast struct {
	Stops  []Place `json:"stops"`
	Starts []Place `json:"starts"`
	Leaves []Place `json:"leaves"` // processes that remain stopped, with the reason
	Stays  []Place `json:"stays"`  // processes that keep running on a drained node, with the reason
	Jobs   []Place `json:"jobs"`   // scheduled jobs whose next run leaves a drained node
	// Notes has the sentences that the user must read before the action. Only a response has them.
	Notes []string `json:"notes"`
	// usesSequence is set if the application is started as a whole by its start_sequence, not process by
	// process.
	usesSequence bool
	// resumes lists the scheduled jobs whose schedules the action resumes. They also appear in Leaves.
	resumes []Place
	// keepsTasks is set if a restart leaves a manual task running.
	keepsTasks bool
	// isByRules is set if package control restarts an application by its rules, which may still change the nodes.
	isByRules bool
	// completesSequence is set if the cluster orders some of the starts although usesSequence is false.
	completesSequence bool
	// restartsSequence is set if the cluster restarts the processes of a group that follow its sequence.
	restartsSequence bool
	// halt is not nil if a required program outside the action has failed, and keeps a process in Leaves.
	halt error
	// turns has the replicas that restart in turn. Stops and Starts omit them, except in a response.
	turns turns
}

// Place identifies a process on a node.
type Place struct {
	Process string `json:"process"` // namespec
	Node    string `json:"node"`    // empty if the rules choose the node
	Why     string `json:"why"`     // an obstacle or warning, if any
}

// scenario is the input of a forecast: a job request and the cluster state to which it applies.
type scenario struct {
	renderer
	JobRequest
	isStandalone bool
	replicas     *cluster.View            // the View that has the replicated programs
	app          *cluster.ApplicationView // the target's application; empty if there is none
	one          []*cluster.ProcessView   // the target process, if the target is a process
}

// forecast predicts the effects of r in the cluster state v. A start whose node the rules choose has an empty
// Node.
func (d *Dashboard) forecast(v *cluster.View, r JobRequest) Forecast {
	if predict := actions[r.Action].predict; predict != nil {
		return predict(d.newScenario(v, r))
	}
	return Forecast{}
}

func (d *Dashboard) newScenario(v *cluster.View, r JobRequest) scenario {
	s := scenario{
		renderer:     renderer{view: v},
		JobRequest:   r,
		isStandalone: !d.fixed.Clustered,
		replicas:     d.replicasOf(v),
		app:          &cluster.ApplicationView{},
	}
	ns := process.ParseNamespec(r.Target)
	if app := v.Application(ns.Group); app != nil {
		s.app = app
		if p := app.Process(ns.Process); p != nil {
			s.one = append(s.one, p)
		}
	}
	if s.isStandalone {
		s.Node = v.Self.Identifier
	}
	return s
}

// replicasOf returns the View that has the replicated programs. In a cluster that is v itself.
func (d *Dashboard) replicasOf(v *cluster.View) *cluster.View {
	if !d.fixed.Clustered && d.cfg.Replicas != nil {
		return d.cfg.Replicas()
	}
	return v
}

// targetNode returns the requested node, which defaults to the local node.
func (s scenario) targetNode() string { return cmp.Or(s.Node, s.view.Self.Identifier) }

func (s scenario) startOne() Forecast {
	place := Place{Process: s.Target, Node: s.Node}
	if s.app.Rules.Managed && len(s.one) > 0 && !s.one[0].IsReplica && s.Node != "" {
		place.Why = s.describeOtherCopies(s.one[0], s.Node)
	}
	return Forecast{Starts: []Place{place}}
}

func (s scenario) stopOne() Forecast { return Forecast{Stops: runningPlacements(s.one, s.Node)} }

// restartOne restarts a process on the same node, unless the request has a strategy or extra arguments. The
// restart of a replica is left to the cluster.
func (s scenario) restartOne() Forecast {
	program, replicas := s.replicas.FindReplicas(process.ParseNamespec(s.Target))
	isWholeProgram := program != nil && !program.Options.IsJob && (len(replicas) > 1 || len(s.one) == 0)
	if isWholeProgram && s.Args == "" && (s.Node == "" || s.isStandalone) {
		return Forecast{turns: s.turnsOfTarget()}
	}
	f := s.stopOne()
	f.Starts = s.limitToOneCopy(f.Stops)
	if s.Strategy != "" || s.Args != "" || len(f.Stops) == 0 || isReplica(s.view, s.Target) {
		f.Starts = s.startOne().Starts
	}
	return f
}

// limitToOneCopy keeps only the first placement if the application is managed, since its processes may run only
// once.
func (s scenario) limitToOneCopy(places []Place) []Place {
	if s.app.Rules.Managed && len(places) > 1 {
		return places[:1]
	}
	return places
}

func (s scenario) keepOne() Forecast {
	return Forecast{Stops: slices.DeleteFunc(runningPlacements(s.one, ""),
		func(p Place) bool { return p.Node == s.Node })}
}

func (s scenario) conciliate() (f Forecast) {
	for _, p := range previews(s.view, time.Now()) {
		if p.Strategy == s.Strategy && (s.Target == "" || s.Target == p.Process) {
			for _, node := range p.Stops {
				f.Stops = append(f.Stops, Place{Process: p.Process, Node: node})
			}
		}
	}
	return f
}

// startApplication starts the processes that have a start_sequence, or all processes if none has one.
func (s scenario) startApplication() Forecast {
	if s.isStandalone {
		return s.startGroup()
	}
	f := Forecast{usesSequence: s.app.HasStartSequence() && s.app.State == cluster.ApplicationStopped}
	for _, p := range s.app.Processes {
		place := Place{Process: p.Namespec.String()}
		switch {
		case p.IsReplica && len(p.Running) < len(p.Infos):
			f.Starts = append(f.Starts, place)
		case len(p.Running) > 0:
		case s.app.KeepsForUsers(p):
			place.Why = keptForUsersText
			f.Leaves = append(f.Leaves, place)
		default:
			f.Starts = append(f.Starts, place)
		}
	}
	f = s.resumingJobs(s.leavingTasks(f))
	if f.usesSequence {
		return f
	}
	return s.completingSequences(f)
}

// isSkippedTask reports whether the start of a whole application leaves the process of a place alone.
func (s scenario) isSkippedTask(p Place) bool {
	name := process.ParseNamespec(p.Process)
	if isReplica(s.view, p.Process) {
		return s.replicas.SkipsTask(name)
	}
	return s.view.SkipsTask(name)
}

// leavingTasks moves manual tasks from f.Starts to f.Leaves.
func (s scenario) leavingTasks(f Forecast) Forecast {
	for _, place := range f.Starts {
		if s.isSkippedTask(place) {
			place.Why = "it is a manual task"
			f.Leaves = append(f.Leaves, place)
		}
	}
	f.Starts = slices.DeleteFunc(f.Starts, s.isSkippedTask)
	return f
}

// keepingTasks removes the manual tasks from the processes that a restart stops and starts.
func (s scenario) keepingTasks(f Forecast) Forecast {
	f.keepsTasks = slices.ContainsFunc(f.Stops, s.isSkippedTask)
	f.Stops = slices.DeleteFunc(f.Stops, s.isSkippedTask)
	f.Starts = slices.DeleteFunc(f.Starts, s.isSkippedTask)
	return f
}

// resumingJobs moves scheduled jobs from f.Starts to f.Leaves. An action that does not name a job only resumes
// its schedule.
func (s scenario) resumingJobs(f Forecast) Forecast {
	starts := f.Starts
	f.Starts = nil
	for _, place := range starts {
		if p := s.view.Process(process.ParseNamespec(place.Process)); p != nil && p.RunsOnSchedule() {
			place.Why = "it is a job, so only its schedule is resumed"
			f.Leaves = append(f.Leaves, place)
			f.resumes = append(f.resumes, place)
		} else {
			f.Starts = append(f.Starts, place)
		}
	}
	return f
}

func (s scenario) stopApplication() Forecast {
	return Forecast{Stops: runningPlacements(s.app.Processes, "")}
}

func (s scenario) startGroup() Forecast {
	f := s.leavingKeptProcesses(s.leavingTasks(s.startable(s.app)))
	return s.completingSequences(s.resumingJobs(s.followingRules(f)))
}

func (s scenario) stopGroup() Forecast {
	return Forecast{Stops: runningPlacements(s.app.Processes, s.targetNode())}
}

func (s scenario) restartGroup() Forecast {
	f := s.withoutReplicas().restartPlainMembers()
	f.turns = s.turnsOfApplication(s.targetNode())
	return f
}

func (s scenario) restartPlainMembers() Forecast {
	f := s.stopGroup()
	f.Starts = slices.Clone(f.Stops)
	// Stopping a group also suspends the schedules of its idle jobs, so those must be resumed.
	for _, p := range s.app.Processes {
		if info := p.At(s.targetNode()); info != nil && info.State.IsStopped() && info.NextRun != 0 &&
			p.RunsOnSchedule() {
			f.Starts = append(f.Starts, Place{Process: p.Namespec.String(), Node: s.targetNode()})
		}
	}
	f = s.resumingJobs(s.keepingTasks(f))
	// In a conflict, the action concerns one copy, whereas the cluster would restart all of them.
	if !s.view.OrdersStartOf(s.app.Name) || slices.ContainsFunc(s.app.Processes, s.app.InConflict) {
		return f
	}
	f.restartsSequence = true
	return s.followingRules(f)
}

func (s scenario) startNode() Forecast {
	f := s.startable(s.view.Applications...)
	for _, place := range slices.Clone(f.Starts) {
		program, _ := s.replicas.FindReplicas(process.ParseNamespec(place.Process))
		if program != nil && program.IsManualTask {
			f.leave(place, "it is a manual task")
		}
	}
	return s.completingSequences(s.resumingJobs(f))
}

func (s scenario) stopNode() Forecast { return Forecast{Stops: s.allRunning(s.targetNode())} }

func (s scenario) stopCluster() Forecast { return Forecast{Stops: s.allRunning("")} }

func (s scenario) disable() Forecast {
	return Forecast{Stops: slices.DeleteFunc(s.allRunning(s.Node), func(p Place) bool {
		return s.qualifiedProgram(s.view.Process(process.ParseNamespec(p.Process))) != s.Target
	})}
}

// allRunning returns the processes that run on node, or on any node if node is empty.
func (s scenario) allRunning(node string) (places []Place) {
	for _, app := range s.view.Applications {
		places = append(places, runningPlacements(app.Processes, node)...)
	}
	return places
}

// startCluster starts the missing processes of automatically started applications that are stopped or have a
// failure.
func (s scenario) startCluster() (f Forecast) {
	for _, app := range s.view.Applications {
		if app.Rules.StartSequence <= 0 || app.State != cluster.ApplicationStopped && !app.Major && !app.Minor {
			continue
		}
		for _, p := range app.Processes {
			if p.Rules.StartSequence > 0 && len(p.Running) == 0 {
				f.Starts = append(f.Starts, Place{Process: p.Namespec.String()})
			}
		}
	}
	return f
}

// startable forecasts the start of all stopped processes of apps on the target node. A managed process that
// runs elsewhere is left stopped, because a second copy would be a conflict.
func (s scenario) startable(apps ...*cluster.ApplicationView) (f Forecast) {
	for _, app := range apps {
		for _, p := range app.Processes {
			info := p.At(s.targetNode())
			if info == nil || !info.State.IsStopped() {
				continue
			}
			place := Place{Process: p.Namespec.String(), Node: s.targetNode()}
			if info.Disabled {
				place.Why = "its program is disabled"
			} else if app.Rules.Managed && !p.IsReplica {
				place.Why = s.describeOtherCopies(p, s.targetNode())
			}
			if place.Why == "" {
				f.Starts = append(f.Starts, place)
			} else {
				f.Leaves = append(f.Leaves, place)
			}
		}
	}
	return f
}

// describeOtherCopies returns a text that names the nodes other than node on which p runs, or "" if there are
// none.
func (s renderer) describeOtherCopies(p *cluster.ProcessView, node string) string {
	others := slices.DeleteFunc(slices.Clone(p.Running), func(id string) bool { return id == node })
	if len(others) == 0 {
		return ""
	}
	return "it is up" + s.onNodes(others)
}

// runningPlacements returns the running copies of the processes on node, or on any node if node is empty.
func runningPlacements(list []*cluster.ProcessView, node string) (places []Place) {
	for _, p := range list {
		for _, at := range p.Running {
			if node == "" || node == at {
				places = append(places, Place{Process: p.Namespec.String(), Node: at})
			}
		}
	}
	return places
}

// serveForecast responds with the combined forecast of several actions, including the nodes that the rules
// would choose now.
func (d *Dashboard) serveForecast(w http.ResponseWriter, r *http.Request) {
	userScope := accessFilterOf(r)
	var requests []JobRequest
	if !readJSON(w, r, &requests) {
		return
	}
	all := Forecast{Stops: []Place{}, Starts: []Place{}, Leaves: []Place{}, Stays: []Place{}, Jobs: []Place{}}
	v := d.newest()
	// Starts without a node are grouped by rule. The application is set only if it starts as a whole.
	type rule struct{ strategy, application string }
	open := map[rule][]string{}
	remarks := notes{renderer: renderer{view: v}, scope: userScope}
	for _, request := range requests {
		if err := d.resolveNode(&request); err != nil {
			writeError(w, http.StatusBadRequest, err.Error())
			return
		}
		if !userScope.allowsRequest(request) {
			writeError(w, http.StatusForbidden, outOfScopeText)
			return
		}
		f := d.forecast(v, request)
		var err error
		switch request.Action {
		case "update":
			f, err = d.forecastUpdate(r.Context(), v, request)
		case "restart_node", "shutdown_node":
			f = d.forecastShutdown(r.Context(), f, request)
		case "drain", "undrain":
			f, err = d.forecastDrain(r.Context(), v, request)
		}
		if err != nil {
			writeError(w, http.StatusConflict, faultText(err))
			return
		}
		remarks.add(d.newScenario(v, request), f)
		all.Stops = append(append(all.Stops, f.Stops...), f.turns.stops...)
		all.Starts = append(all.Starts, f.turns.starts...)
		all.Leaves = append(all.Leaves, f.Leaves...)
		all.Stays = append(all.Stays, f.Stays...)
		all.Jobs = append(all.Jobs, filter(userScope, f.Jobs, userScope.allowsPlacement)...)
		for _, p := range f.Starts {
			if p.Node != "" {
				all.Starts = append(all.Starts, p)
				continue
			}
			if isReplica(v, p.Process) {
				d.addReplicaStarts(r.Context(), &all, p.Process, f.Stops)
				continue
			}
			by := rule{strategy: cmp.Or(request.Strategy, d.strategyOf(process.ParseNamespec(p.Process).Group))}
			if f.usesSequence && !isKeptForUsers(v, p) {
				by.application = request.Target
			}
			open[by] = append(open[by], p.Process)
		}
	}
	for by, names := range open {
		query := cluster.WhatIf{Application: by.application}
		if by.application == "" {
			query.Processes = names
		}
		if err := d.addPredictedStarts(r.Context(), &all, query, by.strategy); err != nil {
			writeError(w, http.StatusConflict, faultText(err))
			return
		}
	}
	all.Notes = remarks.sentences(all.Starts)
	all.Stops = filter(userScope, all.Stops, userScope.allowsPlacement)
	all.Starts = filter(userScope, all.Starts, userScope.allowsPlacement)
	all.Leaves = filter(userScope, all.Leaves, userScope.allowsPlacement)
	all.Stays = filter(userScope, all.Stays, userScope.allowsPlacement)
	for _, list := range [][]Place{all.Stops, all.Starts, all.Leaves} {
		slices.SortFunc(list, func(a, b Place) int {
			return cmp.Or(cmp.Compare(a.Process, b.Process), cmp.Compare(a.Node, b.Node))
		})
	}
	writeJSON(w, http.StatusOK, all)
}

// forecastShutdown predicts which processes stop and start in the cluster when a node shuts down or restarts.
// The argument f lists the processes that run on that node.
func (d *Dashboard) forecastShutdown(ctx context.Context, f Forecast, r JobRequest) Forecast {
	ends := cluster.WhatIfEnds{Node: cmp.Or(r.Node, d.current().Self.Identifier), Returns: r.Action == "restart_node"}
	if ends.Returns {
		var names []string
		if value, err := d.call(ctx, r.Node, "ops.getBeginningProcesses"); err == nil {
			_ = rpc.Assign(&names, value)
		}
		for _, name := range names {
			ends.Autostart = append(ends.Autostart, process.ParseNamespec(name))
		}
	}
	return d.predictShutdown(ctx, f, ends)
}

func forecastOf(moves []cluster.Move) (f Forecast) {
	for _, m := range moves {
		name, reason := m.Namespec.String(), m.Reason
		if m.To != "" {
			f.Starts = append(f.Starts, Place{Process: name, Node: m.To, Why: reason})
			reason = ""
		}
		if m.From != "" {
			f.Stops = append(f.Stops, Place{Process: name, Node: m.From, Why: reason})
		}
	}
	return f
}

// addPredictedStarts asks the cluster where the rules would start the processes, and adds the result to f.
func (d *Dashboard) addPredictedStarts(
	ctx context.Context, f *Forecast, query cluster.WhatIf, strategy string,
) (err error) {
	query.Strategy, err = rules.ParseStartingStrategy(strategy)
	if err != nil {
		return err
	}
	value, err := d.cfg.Node.Ask(ctx, query)
	if err != nil {
		return err
	}
	for _, p := range value.([]cluster.PredictedStart) {
		place := Place{Process: p.Namespec.String(), Node: p.Node, Why: p.Reason}
		if p.Node == "" {
			f.Leaves = append(f.Leaves, place)
			continue
		}
		f.Starts = append(f.Starts, place)
		// The cluster repeats a finished step if the chosen host lacks it.
		f.Leaves = slices.DeleteFunc(f.Leaves, func(left Place) bool { return left.Process == place.Process })
	}
	return nil
}
