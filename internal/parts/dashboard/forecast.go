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

// Forecast is what an action does to processes: a page shows it before, the job does it, and compares with it what came of it.
type Forecast struct {
	Stops  []Place `json:"stops"`
	Starts []Place `json:"starts"`
	Leaves []Place `json:"leaves"` // what it leaves down, and why
	Stays  []Place `json:"stays"`  // what remains up on a node that is drained, and why
	// whole is set when an application is started by its start_sequence, not one process after the other.
	whole bool
	// resumes are the jobs whose schedules the action resumes. Leaves has them too.
	resumes []Place
}

// Place is a process on a node.
type Place struct {
	Process string `json:"process"` // namespec
	Node    string `json:"node"`    // "" where the rules decide
	Why     string `json:"why"`     // what speaks against it
}

// scene is an action and the cluster in which it is to be done.
type scene struct {
	shower
	JobRequest
	alone bool
	app   *cluster.ApplicationView // that of the target, or one without processes
	one   []*cluster.ProcessView   // the process that is the target, if it is one
}

// forecast tells what an action does as things are. Where the rules decide about a node, there is none yet.
func (d *Dashboard) forecast(v *cluster.View, r JobRequest) (f Forecast) {
	s := scene{shower: shower{view: v}, JobRequest: r, alone: !d.fixed.Clustered, app: &cluster.ApplicationView{}}
	if foretell := actions[r.Action].foretell; foretell != nil {
		ns := process.ParseNamespec(r.Target)
		if app := v.Application(ns.Group); app != nil {
			s.app = app
			if p := app.Process(ns.Process); p != nil {
				s.one = append(s.one, p)
			}
		}
		if s.alone {
			s.Node = v.Self.Identifier
		}
		f = foretell(s)
	}
	return f
}

// here is the node of what is done to a node.
func (s scene) here() string { return cmp.Or(s.Node, s.view.Self.Identifier) }

func (s scene) startOne() Forecast {
	place := Place{Process: s.Target, Node: s.Node}
	if s.app.Rules.Managed && len(s.one) > 0 && s.Node != "" {
		place.Why = s.elsewhere(s.one[0], s.Node)
	}
	return Forecast{Starts: []Place{place}}
}

func (s scene) stopOne() Forecast { return Forecast{Stops: ups(s.one, s.Node)} }

// restartOne starts a process again where it was, unless a strategy or other arguments are wanted.
func (s scene) restartOne() Forecast {
	f := s.stopOne()
	f.Starts = s.once(f.Stops)
	if s.Strategy != "" || s.Args != "" || len(f.Stops) == 0 {
		f.Starts = s.startOne().Starts
	}
	return f
}

// once leaves one place of a process that the rules want to be up once.
func (s scene) once(places []Place) []Place {
	if s.app.Rules.Managed && len(places) > 1 {
		return places[:1]
	}
	return places
}

func (s scene) keepOne() Forecast {
	return Forecast{Stops: slices.DeleteFunc(ups(s.one, ""), func(p Place) bool { return p.Node == s.Node })}
}

func (s scene) conciliate() (f Forecast) {
	for _, p := range previews(s.view, time.Now()) {
		if p.Strategy == s.Strategy && (s.Target == "" || s.Target == p.Process) {
			for _, node := range p.Stops {
				f.Stops = append(f.Stops, Place{Process: p.Process, Node: node})
			}
		}
	}
	return f
}

// startApplication starts those with a start_sequence, or all where the rules give none.
func (s scene) startApplication() Forecast {
	if s.alone {
		return s.startGroup()
	}
	f := Forecast{whole: sequenced(s.app) && s.app.State == cluster.ApplicationStopped}
	for _, p := range s.app.Processes {
		place := Place{Process: p.Namespec.String()}
		switch {
		case len(p.Running) > 0:
		case sequenced(s.app) && p.Rules.StartSequence <= 0:
			place.Why = "it has no start_sequence"
			f.Leaves = append(f.Leaves, place)
		default:
			f.Starts = append(f.Starts, place)
		}
	}
	return s.resumingJobs(f)
}

// resumingJobs takes the jobs out of the starts of an action that does not name them.
func (s scene) resumingJobs(f Forecast) Forecast {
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

func (s scene) stopApplication() Forecast { return Forecast{Stops: ups(s.app.Processes, "")} }

// restartApplication has its start_sequence begin anew. What was up without being part of it comes back where it was.
func (s scene) restartApplication() Forecast {
	f := s.stopApplication()
	f.whole = !s.alone && sequenced(s.app)
	for _, p := range s.app.Processes {
		if f.whole && p.Rules.StartSequence > 0 {
			f.Starts = append(f.Starts, Place{Process: p.Namespec.String()})
		} else {
			f.Starts = append(f.Starts, s.once(ups([]*cluster.ProcessView{p}, ""))...)
		}
	}
	return s.resumingJobs(f)
}

func (s scene) startGroup() Forecast { return s.resumingJobs(s.downs(s.app)) }

func (s scene) stopGroup() Forecast { return Forecast{Stops: ups(s.app.Processes, s.here())} }

func (s scene) restartGroup() Forecast {
	f := s.stopGroup()
	f.Starts = slices.Clone(f.Stops)
	for _, p := range s.app.Processes { // The stop of a group also ends the schedules of jobs that do not run.
		if info := p.At(s.here()); info != nil && info.State.IsStopped() && info.NextRun != 0 && p.RunsOnSchedule() {
			f.Starts = append(f.Starts, Place{Process: p.Namespec.String(), Node: s.here()})
		}
	}
	return s.resumingJobs(f)
}

func (s scene) startNode() Forecast { return s.resumingJobs(s.downs(s.view.Applications...)) }

func (s scene) stopNode() Forecast { return Forecast{Stops: s.everything(s.here())} }

func (s scene) stopCluster() Forecast { return Forecast{Stops: s.everything("")} }

func (s scene) disable() Forecast {
	return Forecast{Stops: slices.DeleteFunc(s.everything(s.Node), func(p Place) bool {
		return infoAt(s.view, p).Program != s.Target
	})}
}

// everything is all that is up, on a node or on any.
func (s scene) everything(node string) (places []Place) {
	for _, app := range s.view.Applications {
		places = append(places, ups(app.Processes, node)...)
	}
	return places
}

// startCluster starts the applications again that start by themselves and are not up as they should be.
func (s scene) startCluster() (f Forecast) {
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

// downs are the processes that a node can start. A second copy of a managed one would be a conflict: it is left down.
func (s scene) downs(apps ...*cluster.ApplicationView) (f Forecast) {
	for _, app := range apps {
		for _, p := range app.Processes {
			info := p.At(s.here())
			if info == nil || !info.State.IsStopped() {
				continue
			}
			place := Place{Process: p.Namespec.String(), Node: s.here()}
			if info.Disabled {
				place.Why = "its program is disabled"
			} else if app.Rules.Managed {
				place.Why = s.elsewhere(p, s.here())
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

// elsewhere tells where a process is up beside a node, "" for nowhere.
func (s shower) elsewhere(p *cluster.ProcessView, node string) string {
	others := slices.DeleteFunc(slices.Clone(p.Running), func(id string) bool { return id == node })
	if len(others) == 0 {
		return ""
	}
	return "it is up" + s.on(others)
}

// ups are the places where processes are up, on a node or on any.
func ups(list []*cluster.ProcessView, node string) (places []Place) {
	for _, p := range list {
		for _, at := range p.Running {
			if node == "" || node == at {
				places = append(places, Place{Process: p.Namespec.String(), Node: at})
			}
		}
	}
	return places
}

// sequenced reports whether the rules say which processes start with their application; else all do.
func sequenced(a *cluster.ApplicationView) bool {
	return a.Rules.Managed && slices.ContainsFunc(a.Processes,
		func(p *cluster.ProcessView) bool { return p.Rules.StartSequence > 0 })
}

// serveForecast tells what several actions would do, with the nodes that the rules would choose now.
func (d *Dashboard) serveForecast(w http.ResponseWriter, r *http.Request) {
	own := ownOf(r)
	var requests []JobRequest
	if !readJSON(w, r, &requests) {
		return
	}
	all := Forecast{Stops: []Place{}, Starts: []Place{}, Leaves: []Place{}, Stays: []Place{}}
	v := d.newest()
	type rule struct{ strategy, application string } // the latter for one that starts as a whole
	open := map[rule][]string{}
	for _, request := range requests {
		if err := d.resolve(&request); err != nil {
			refuse(w, http.StatusBadRequest, err.Error())
			return
		}
		if !own.request(request) {
			refuse(w, http.StatusForbidden, notOwn)
			return
		}
		f := d.forecast(v, request)
		var err error
		switch request.Action {
		case "update":
			f, err = d.updated(r.Context(), v, request)
		case "restart_node", "shutdown_node":
			f = d.ended(r.Context(), f, request)
		case "drain", "undrain":
			f, err = d.forecastDrain(r.Context(), v, request)
		}
		if err != nil {
			refuse(w, http.StatusConflict, faultText(err))
			return
		}
		all.Stops = append(all.Stops, f.Stops...)
		all.Leaves = append(all.Leaves, f.Leaves...)
		all.Stays = append(all.Stays, f.Stays...)
		for _, p := range f.Starts {
			if p.Node != "" {
				all.Starts = append(all.Starts, p)
				continue
			}
			by := rule{strategy: cmp.Or(request.Strategy, d.strategyOf(process.ParseNamespec(p.Process).Group))}
			if f.whole {
				by.application = request.Target
			}
			open[by] = append(open[by], p.Process)
		}
	}
	for by, names := range open {
		what := cluster.WhatIf{Application: by.application}
		if by.application == "" {
			what.Processes = names
		}
		if err := d.choose(r.Context(), &all, what, by.strategy); err != nil {
			refuse(w, http.StatusConflict, faultText(err))
			return
		}
	}
	all.Stops, all.Starts, all.Leaves = filter(own, all.Stops, own.place), filter(own, all.Starts,
		own.place), filter(own, all.Leaves, own.place)
	all.Stays = filter(own, all.Stays, own.place)
	for _, list := range [][]Place{all.Stops, all.Starts, all.Leaves} {
		slices.SortFunc(list, func(a, b Place) int {
			return cmp.Or(cmp.Compare(a.Process, b.Process), cmp.Compare(a.Node, b.Node))
		})
	}
	answer(w, http.StatusOK, all)
}

// ended tells what becomes of the processes of a node that ends, here and on the other nodes. f is what runs there.
func (d *Dashboard) ended(ctx context.Context, f Forecast, r JobRequest) Forecast {
	ends := cluster.WhatIfEnds{Node: cmp.Or(r.Node, d.current().Self.Identifier), Returns: r.Action == "restart_node"}
	if ends.Returns {
		var names []string
		if value, err := d.call(ctx, r.Node, "ops.getBeginningProcesses"); err == nil { // an older node does not tell
			_ = rpc.Assign(&names, value)
		}
		for _, name := range names {
			ends.Begins = append(ends.Begins, process.ParseNamespec(name))
		}
	}
	if d.cfg.Node == nil {
		for _, ns := range ends.Begins {
			f.Starts = append(f.Starts, Place{Process: ns.String(), Node: ends.Node})
		}
		return f
	}
	value, err := d.cfg.Node.Ask(ctx, ends)
	if err != nil {
		return f
	}
	return forecastOf(value.([]cluster.Move))
}

func forecastOf(moves []cluster.Move) (f Forecast) {
	for _, m := range moves {
		name, why := m.Namespec.String(), m.Reason
		if m.To != "" {
			f.Starts = append(f.Starts, Place{Process: name, Node: m.To, Why: why})
			why = ""
		}
		if m.From != "" {
			f.Stops = append(f.Stops, Place{Process: name, Node: m.From, Why: why})
		}
	}
	return f
}

// choose adds where the rules would start processes.
func (d *Dashboard) choose(ctx context.Context, f *Forecast, what cluster.WhatIf, strategy string) (err error) {
	what.Strategy, err = rules.ParseStartingStrategy(strategy)
	if err != nil {
		return err
	}
	value, err := d.cfg.Node.Ask(ctx, what)
	if err != nil {
		return err
	}
	for _, p := range value.([]cluster.Prospect) {
		place := Place{Process: p.Namespec.String(), Node: p.Node, Why: p.Reason}
		if p.Node == "" {
			f.Leaves = append(f.Leaves, place)
		} else {
			f.Starts = append(f.Starts, place)
		}
	}
	return nil
}
