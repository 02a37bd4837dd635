package agreement

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/process"
)

// application is what this node does of one.
type application struct {
	name      string
	processes map[string]*member
	up        int       // processes that are STARTING, RUNNING or in BACKOFF
	stopping  int       // STOPPING
	begun     time.Time // the last start that somebody wished; what was said about stops of all of it before does not count
	agreement *accord   // open or ending; nil without
	run       *run      // nil when nothing runs
	expected  expectation
}

// member is a process of an application.
type member struct {
	info      process.Info
	spec      *process.Spec
	known     bool    // info is of this run of the daemon
	again     bool    // it will be started again by itself
	agreement *accord // that it was started for
	run       *run    // that it was started in

	environment map[string]string // that it was started with last, which many agreements share
}

func (h *History) application(group string) *application {
	app := h.apps[group]
	if app == nil {
		app = &application{name: group, processes: map[string]*member{}}
		h.apps[group] = app
	}
	return app
}

func (app *application) member(name string) *member {
	m := app.processes[name]
	if m == nil {
		m = &member{spec: &process.Spec{}} // until it is known
		app.processes[name] = m
	}
	return m
}

// outruns reports whether what events told about a process is newer than what it shows: processes tell first, and then show.
func (m *member) outruns(shown process.Info) bool {
	return m.known && (shown.Start.Before(m.info.Start) || shown.Stop.Before(m.info.Stop) ||
		shown.Start.Equal(m.info.Start) && m.info.State.IsStopped())
}

// set takes over what a process is now.
func (app *application) set(m *member, info process.Info) {
	app.count(m, -1)
	m.info = info
	m.known = true
	app.count(m, 1)
}

func (app *application) count(m *member, by int) {
	switch {
	case !m.known:
	case m.info.State.IsRunning():
		app.up += by
	case m.info.State == process.Stopping:
		app.stopping += by
	}
}

func (app *application) drop(name string) {
	if m := app.processes[name]; m != nil {
		app.count(m, -1)
		delete(app.processes, name)
	}
}

// change takes the change of a process into account.
func (h *History) change(c process.Change) {
	app := h.application(c.Info.Group)
	m := app.member(c.Info.Name)
	app.set(m, c.Info)
	if c.Info.State == process.Starting {
		h.starting(app, m, c)
	}
	if r, ok := eventlog.ProcessRecord(c, h.source(app, m)); ok {
		h.cfg.Log.Append(r)
	}
	switch {
	case c.Info.State == process.Running:
		h.running(app, m)
	case c.Info.State == process.Stopping:
		h.ending(app, m)
	case c.Info.State.IsStopped():
		h.down(app, m, c.From)
	}
}

func (h *History) starting(app *application, m *member, c process.Change) {
	at := c.Info.Start
	if c.From != process.Backoff && !m.again {
		app.begun = at
	}
	m.again = false
	h.asked.forget(namespec(c.Info), at)
	if app.run != nil && app.run.Ending != 0 { // what was last of it is still stopping
		h.finish(app, at)
	}
	if p, err := h.cfg.Supervisor.Process(namespec(c.Info)); err == nil {
		m.spec = p.Spec
	}
	ahead := app.run != nil && app.run.found && !at.After(app.run.since) // the survey was faster than this event
	first := app.run == nil
	h.attach(app, m, at)
	if first || ahead {
		app.run.found = false
		h.serviceStarting(app)
	}
}

// attach makes a process part of what its application does here.
func (h *History) attach(app *application, m *member, at time.Time) {
	h.expect(app, expectation{})
	if app.run == nil {
		h.beginRun(app, at)
	}
	if app.agreement == nil && h.agrees(app.name) { // nobody ordered it: this node has started it by itself, or for its user
		h.agreeAlone(app, at)
	}
	m.run = app.run
	m.agreement = app.agreement
	if a := m.agreement; a != nil {
		c := a.change()
		if c.Started == 0 {
			c.Started = seconds(at)
		}
		c.Deployment[m.info.Name] = h.deployed(a, m)
		h.touch(app)
	}
}

func (h *History) running(app *application, m *member) {
	if a := m.agreement; a != nil && a.DataReceived == 0 {
		a.change().DataReceived = seconds(time.Now())
		h.touch(app)
	}
	h.completed(app)
}

// ending decides the end of an application when its last process is being stopped.
func (h *History) ending(app *application, m *member) {
	if app.up > 0 {
		return
	}
	why, said := h.asked.why(namespec(m.info), app.begun, time.Time{})
	if !why.again {
		h.decide(app, h.stopReason(app, why, said), time.Now())
	}
}

// stopReason returns why a process stops that something was said about, or nothing.
func (h *History) stopReason(app *application, why cause, said bool) cause {
	switch {
	case !said && h.stopping:
		return cause{reason: UserRequested, text: "the daemon ends"}
	case !said:
		return cause{reason: UserRequested}
	case why.early != 0 && app.agreement != nil && app.agreement.Finalized == 0:
		why.reason = why.early
	}
	return why
}

// down takes a process into account that has ended, or could not be started.
func (h *History) down(app *application, m *member, from process.State) {
	i, at := m.info, time.Now()
	if i.Stop.After(i.Start) && from != process.Backoff {
		at = i.Stop
	}
	m.again = i.State == process.Exited && m.spec.Restarts(i.ExitStatus) && !i.Disabled && !h.stopping
	why, said := h.asked.why(namespec(i), app.begun, at)
	h.asked.forget(namespec(i), at)
	if m.run != nil && m.run == app.run {
		app.run.ended(i, at)
		h.touch(app)
	}
	if i.State == process.Fatal {
		h.serviceFailed(app, i)
	}
	h.completed(app)
	if app.up > 0 || app.run == nil {
		return
	}
	if app.run.Ending == 0 {
		if !said {
			why = cause{reason: ServiceTerminated, text: fmt.Sprintf("process %s %s", namespec(i), endingText(i))}
		}
		switch {
		case why.again && app.stopping > 0: // a restart begins when all have stopped
			return
		case i.State == process.Stopped && app.expected.restart: // of another process
			return
		case m.again, why.again:
			h.expect(app, expectation{
				by:      time.Now().Add(restartTimeout),
				reason:  why.reason,
				text:    why.text,
				restart: true,
			})
			return
		case h.sequenceGoesOn(app, m):
			h.expect(app, expectation{
				by:      time.Now().Add(startTimeout),
				reason:  why.reason,
				text:    why.text,
				restart: false,
			})
			return
		case said || i.State == process.Stopped:
			why = h.stopReason(app, why, said)
		}
		h.decide(app, why, at)
	}
	if app.stopping == 0 {
		h.finish(app, at)
	}
}

func endingText(i process.Info) string {
	switch {
	case i.State == process.Fatal:
		return "could not be started"
	case i.ExitStatus < 0:
		return "was killed"
	}
	return fmt.Sprintf("has exited with status %d", i.ExitStatus)
}

// sequenceGoesOn reports whether a process has done its part of the start of an application, and others come after it.
func (h *History) sequenceGoesOn(app *application, m *member) bool {
	view := h.view().Application(app.name)
	if view == nil || app.agreement == nil || !h.hasDone(app, m) {
		return false
	}
	p := view.Process(m.info.Name)
	for _, other := range view.Processes {
		if other.Rules.StartSequence > p.Rules.StartSequence {
			return true
		}
	}
	return false
}

// hasDone reports whether a process has exited as the start of its application wants it to.
func (h *History) hasDone(app *application, m *member) bool {
	if m.info.State != process.Exited || !m.info.Expected {
		return false
	}
	view := h.view().Application(app.name)
	if view == nil {
		return false
	}
	p := view.Process(m.info.Name)
	return p != nil && p.Rules.WaitExit
}

// decide notes that an application ends here, and why.
func (h *History) decide(app *application, why cause, at time.Time) {
	if r := app.run; r != nil && r.Ending == 0 {
		r.Ending = seconds(at)
		h.touch(app)
	}
	if a := app.agreement; a != nil && a.Terminated == 0 {
		c := a.change()
		c.Terminated, c.Reason, c.ReasonDescription = seconds(at), why.reason, describe(why.reason, why.text)
		h.recordCancelled(a)
		h.touch(app)
	}
}

// finish notes that nothing of an application runs here any more.
func (h *History) finish(app *application, at time.Time) {
	h.expect(app, expectation{})
	h.asked.forget(process.Namespec{Group: app.name}, at)
	h.ids.Delete(app.name)
	if a := app.agreement; a != nil {
		c := a.change()
		c.ProtocolEnded = seconds(time.Now())
		c.Archived = true
		if app.run != nil {
			c.WorkloadEnded = seconds(at)
		}
		h.recordEnded(c)
		h.archiveAgreement(a.copy())
	}
	if app.run != nil {
		h.archiveInstance(h.endedInstance(app))
	}
	app.agreement = nil
	app.run = nil
	h.touch(app)
}

// remove drops a group that is not configured any more; its processes have stopped before.
func (h *History) remove(group string) {
	app := h.apps[group]
	if app == nil {
		return
	}
	if app.run != nil || app.agreement != nil {
		h.decide(app, cause{reason: ForcedUpgrade, text: "it is not configured any more"}, time.Now())
		h.finish(app, time.Now())
	}
	delete(h.apps, group)
}

// survey takes over what the processes are, at the beginning and when events were missed.
func (h *History) survey(first bool) {
	there := map[process.Namespec]bool{}
	for _, p := range h.cfg.Supervisor.Processes() {
		ns := namespec(p.Info)
		there[ns] = true
		app := h.application(ns.Group)
		m := app.member(ns.Process)
		if m.outruns(p.Info) {
			continue
		}
		app.set(m, p.Info)
		m.spec = p.Spec
		if !p.Info.State.IsRunning() && p.Info.State != process.Stopping || m.run != nil && m.run == app.run {
			continue
		}
		h.beginUntil(func(s start) bool { return !s.at.After(p.Info.Start) })
		fresh := app.run == nil
		h.attach(app, m, p.Info.Start)
		if fresh {
			app.run.found = first
		}
		if p.Info.State == process.Running {
			h.running(app, m)
		}
	}
	for name, app := range h.apps {
		for process := range app.processes {
			if !there[namespecOf(name, process)] {
				app.drop(process)
			}
		}
		if app.run != nil && app.up == 0 && app.stopping == 0 && app.expected.by.IsZero() {
			h.decide(app, cause{reason: ServiceTerminated}, time.Now())
			h.finish(app, time.Now())
		}
	}
}

func namespec(i process.Info) process.Namespec { return namespecOf(i.Group, i.Name) }

func namespecOf(group, name string) process.Namespec {
	return process.Namespec{Group: group, Process: name}
}
