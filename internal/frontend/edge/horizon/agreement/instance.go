package agreement

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/agent"
)

// run is one run of an application, which the API calls an instance. It does not list the processes.
type run struct {
	agent.Instance
	// since is the start time of the run's first process.
	since time.Time
	// last is the time at which a process of the run last ended.
	last time.Time
	// found is true if the application was already running when the history started.
	found bool
	// complete is true once all processes of the run have started.
	complete bool
}

// beginRun creates a new run for an application.
func (h *History) beginRun(app *application, at time.Time) {
	view := h.view().Application(app.name)
	app.run = &run{
		since: at,
		last:  at,
		Instance: agent.Instance{
			ID:          h.Instance(app.name),
			Application: h.cfg.Application(app.name),
			Created:     seconds(at),
			Started:     seconds(at),
			Managed:     view != nil && view.IsManaged(),
		},
	}
	if a := app.agreement; a != nil {
		app.run.Created = a.Created
		app.run.Agreements = []string{a.ID}
	}
	if h.cfg.Definition != nil {
		app.run.Definition = h.cfg.Definition(app.name)
	}
	if g, err := h.cfg.Supervisor.Group(app.name); err == nil {
		for _, p := range g.Processes {
			app.member(p.Spec.Name).spec = p.Spec
		}
	}
	h.markDirty(app)
}

// followVersion gives the current version of an app to its run and its agreement, which outlast a rolling deploy.
func (h *History) followVersion(app *application) {
	version := h.cfg.Application(app.name).Version
	if app.run != nil {
		app.run.Application.Version = version
		if h.cfg.Definition != nil {
			app.run.Definition = h.cfg.Definition(app.name)
		}
	}
	if a := app.agreement; a != nil && a.Workload.Version != version {
		a.edit().Workload.Version = version
	}
	h.markDirty(app)
}

// recordExit records the end of a process, including its failure code if it failed.
func (r *run) recordExit(i process.Info, at time.Time) {
	r.last = at
	switch {
	case i.State == process.Fatal:
		r.FailureCode = fatalCode
		r.FailureText = i.SpawnErr
	case i.State == process.Exited && !i.Expected:
		r.FailureCode = i.ExitStatus
		r.FailureText = i.SpawnErr
	}
}

// fatalCode is the failure code of an instance that has a process in the state FATAL.
const fatalCode = 200

// Instances returns the active runs sorted by group, with the current state of their processes, followed by the
// ended runs, oldest first.
func (h *History) Instances() []agent.Instance {
	s := h.published.Load()
	var all []agent.Instance
	for _, group := range slices.Sorted(maps.Keys(s.live)) {
		r, agreement := s.live[group].run, ""
		if r == nil {
			continue
		}
		if a := s.live[group].agreement; a != nil {
			agreement = a.ID
		}
		g, err := h.cfg.Supervisor.Group(group)
		if err != nil { // The group is being removed.
			g.Processes = nil
		}
		i := r.Instance
		for _, p := range g.Processes {
			if !p.Info.Start.Before(r.since) {
				h.addContainer(&i, p, agreement)
			}
		}
		all = append(all, i)
	}
	for _, e := range s.ended {
		all = append(all, *e)
	}
	return all
}

// endedInstance returns the archive entry for the run of an application that has just ended.
func (h *History) endedInstance(app *application) *agent.Instance {
	i := app.run.Instance
	i.Archived = true
	for _, name := range slices.Sorted(maps.Keys(app.processes)) {
		m := app.processes[name]
		if m.run != app.run {
			continue
		}
		agreement := ""
		if m.agreement != nil {
			agreement = m.agreement.ID
		}
		h.addContainer(&i, supervisor.Process{Info: m.info, Spec: m.spec}, agreement)
	}
	return &i
}

// addContainer adds a process to an instance, in the form of a container.
func (h *History) addContainer(i *agent.Instance, p supervisor.Process, agreement string) {
	c := agent.Container{
		Program:    host.Program(p.Spec),
		Command:    p.Spec.Command,
		Created:    seconds(p.Info.Start),
		State:      p.Info.State.String(),
		Since:      p.Info.Start,
		ExitStatus: p.Info.ShellStatus,
		Namespec:   cmp.Or(p.Info.Group, p.Spec.Group) + ":" + p.Spec.Name,
		PID:        p.Info.PID,
		Agreement:  agreement,
	}
	if p.Info.State.IsStopped() && p.Info.Stop.After(p.Info.Start) {
		c.Since = p.Info.Stop
	}
	if h.cfg.ContainerID != nil {
		c.ID = h.cfg.ContainerID(p.Info)
	}
	i.StartRetries = max(i.StartRetries, p.Spec.StartRetries)
	if p.Info.Backoff > i.Retries {
		i.Retries = p.Info.Backoff
		i.RetryStarted = c.Created
	}
	i.Containers = append(i.Containers, c)
}
