package agreement

import (
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
)

// application is the state of one application on this node.
type application struct {
	name      string
	processes map[string]*member
	// up counts the processes in the states STARTING, RUNNING and BACKOFF.
	up int
	// stopping counts the processes in the state STOPPING.
	stopping int
	// lastStart is the time of the last requested start. Older stop reasons for the whole application are
	// ignored.
	lastStart time.Time
	// agreement is the active or terminating agreement, or nil.
	agreement *liveAgreement
	// run is nil if no process of the application is running.
	run      *run
	expected expectation
}

// member is a process of an application.
type member struct {
	info process.Info
	spec *process.Spec
	// known is true once info has been set since the daemon started.
	known bool
	// willRestart is true if the process has exited and will be restarted automatically.
	willRestart bool
	// agreement is the agreement under which the process was started.
	agreement *liveAgreement
	// run is the application run in which the process was started.
	run *run

	// environment is the environment of the last start. Agreements share this map to save memory.
	environment map[string]string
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
		// The empty Spec is a placeholder until the real one is known.
		m = &member{spec: &process.Spec{}}
		app.processes[name] = m
	}
	return m
}

// isNewerThan reports whether the state known from events is newer than a snapshot of the process. That can
// happen because a process sends its event before it updates its snapshot.
func (m *member) isNewerThan(shown process.Info) bool {
	return m.known && (shown.Start.Before(m.info.Start) || shown.Stop.Before(m.info.Stop) ||
		shown.Start.Equal(m.info.Start) && m.info.State.IsStopped())
}

// set stores the new state of a process and updates the counters.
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

// handleChange records a state change of a process.
func (h *History) handleChange(c process.Change) {
	app := h.application(c.Info.Group)
	m := app.member(c.Info.Name)
	app.set(m, c.Info)
	if c.Info.State == process.Starting {
		h.handleStarting(app, m, c)
	}
	if r, ok := eventlog.ProcessRecord(c, h.source(app, m)); ok {
		h.cfg.Log.Append(r)
	}
	switch {
	case c.Info.State == process.Running:
		h.handleRunning(app, m)
	case c.Info.State == process.Stopping:
		h.handleStopping(app, m)
	case c.Info.State.IsStopped():
		h.handleStopped(app, m, c.From)
	}
}

func (h *History) handleStarting(app *application, m *member, c process.Change) {
	at := c.Info.Start
	if c.From != process.Backoff && !m.willRestart {
		app.lastStart = at
	}
	m.willRestart = false
	h.inbox.forget(namespec(c.Info), at)
	// Close the previous run, whose last processes are still stopping.
	if app.run != nil && app.run.Ending != 0 {
		h.finish(app, at)
	}
	if p, err := h.cfg.Supervisor.Process(namespec(c.Info)); err == nil {
		m.spec = p.Spec
	}
	// The scan at startup may have found this process before its event arrived.
	ahead := app.run != nil && app.run.found && !at.After(app.run.since)
	first := app.run == nil
	h.attach(app, m, at)
	if first || ahead {
		app.run.found = false
		h.serviceStarting(app)
	}
}

// attach adds a process to the current run and agreement of its application, and creates them if needed.
func (h *History) attach(app *application, m *member, at time.Time) {
	h.expect(app, expectation{})
	if app.run == nil {
		h.beginRun(app, at)
	}
	// The cluster sent no start command: the process was started by autostart or by a local user.
	if app.agreement == nil && h.needsAgreement(app.name) {
		h.agreeLocally(app, at)
	}
	m.run = app.run
	m.agreement = app.agreement
	if a := m.agreement; a != nil {
		c := a.edit()
		if c.Started == 0 {
			c.Started = seconds(at)
		}
		c.Deployment[m.info.Name] = h.describeDeployment(a, m)
		h.markDirty(app)
	}
}

func (h *History) handleRunning(app *application, m *member) {
	if m.spec != nil && m.spec.IsInApp() {
		h.followVersion(app)
	}
	if a := m.agreement; a != nil && a.DataReceived == 0 {
		a.edit().DataReceived = seconds(time.Now())
		h.markDirty(app)
	}
	h.finalizeIfStarted(app)
}

// handleStopping terminates the agreement when the last running process of an application begins to stop.
func (h *History) handleStopping(app *application, m *member) {
	if app.up > 0 {
		return
	}
	stopCause, found := h.inbox.causeOf(namespec(m.info), app.lastStart, time.Time{})
	if !stopCause.willRestart {
		h.terminate(app, h.stopReason(app, stopCause, found), time.Now())
	}
}

// stopReason returns the reason for a stop. found reports whether the cause was recorded beforehand; if not,
// the stop counts as requested by the user.
func (h *History) stopReason(app *application, stopCause cause, found bool) cause {
	switch {
	case !found && h.stopping:
		return cause{reason: UserRequested, text: "the daemon is shutting down"}
	case !found:
		return cause{reason: UserRequested}
	case stopCause.earlyReason != 0 && app.agreement != nil && app.agreement.Finalized == 0:
		stopCause.reason = stopCause.earlyReason
	}
	return stopCause
}

// handleStopped records that a process has ended or failed to start.
func (h *History) handleStopped(app *application, m *member, from process.State) {
	i, at := m.info, time.Now()
	if i.Stop.After(i.Start) && from != process.Backoff {
		at = i.Stop
	}
	m.willRestart = i.State == process.Exited && m.spec.Restarts(i.ExitStatus) && !i.Disabled && !h.stopping
	stopCause, found := h.inbox.causeOf(namespec(i), app.lastStart, at)
	h.inbox.forget(namespec(i), at)
	if m.run != nil && m.run == app.run {
		app.run.recordExit(i, at)
		h.markDirty(app)
	}
	if i.State == process.Fatal {
		h.serviceFailed(app, i)
	}
	h.finalizeIfStarted(app)
	if app.up > 0 || app.run == nil {
		return
	}
	if app.run.Ending == 0 {
		if !found {
			stopCause = cause{reason: ServiceTerminated, text: fmt.Sprintf("process %s %s", namespec(i), exitText(i))}
		}
		switch {
		// A restart begins only after all processes have stopped.
		case stopCause.willRestart && app.stopping > 0:
			return
		// Another process of the application is about to be restarted.
		case i.State == process.Stopped && app.expected.restart:
			return
		case m.willRestart, stopCause.willRestart:
			h.expect(app, expectation{
				by:          time.Now().Add(restartTimeout),
				reason:      stopCause.reason,
				text:        stopCause.text,
				restart:     true,
				isRequested: stopCause.willRestart,
			})
			return
		case h.sequenceContinues(app, m):
			h.expect(app, expectation{
				by:      time.Now().Add(startTimeout),
				reason:  stopCause.reason,
				text:    stopCause.text,
				restart: false,
			})
			return
		case found || i.State == process.Stopped:
			stopCause = h.stopReason(app, stopCause, found)
		}
		h.terminate(app, stopCause, at)
	}
	if app.stopping == 0 {
		h.finish(app, at)
	}
}

func exitText(i process.Info) string {
	switch {
	case i.State == process.Fatal:
		return "could not be started"
	case i.ExitStatus < 0:
		return "was killed"
	}
	return fmt.Sprintf("has exited with status %d", i.ExitStatus)
}

// sequenceContinues reports whether a process has exited as planned and other processes follow it in the start
// sequence.
func (h *History) sequenceContinues(app *application, m *member) bool {
	view := h.view().Application(app.name)
	if view == nil || app.agreement == nil || !h.hasExitedAsPlanned(app, m) {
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

// hasExitedAsPlanned reports whether a process with the rule wait_exit has exited with an expected status.
func (h *History) hasExitedAsPlanned(app *application, m *member) bool {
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

// terminate records that the run and the agreement of an application are ending, and the reason.
func (h *History) terminate(app *application, stopCause cause, at time.Time) {
	if r := app.run; r != nil && r.Ending == 0 {
		r.Ending = seconds(at)
		h.markDirty(app)
	}
	if a := app.agreement; a != nil && a.Terminated == 0 {
		c := a.edit()
		c.Terminated, c.Reason, c.ReasonDescription = seconds(at), stopCause.reason, describe(stopCause.reason,
			stopCause.text)
		h.recordCancelled(a)
		h.markDirty(app)
	}
}

// finish archives the agreement and the run of an application whose processes have all stopped.
func (h *History) finish(app *application, at time.Time) {
	h.expect(app, expectation{})
	h.inbox.forget(process.Namespec{Group: app.name}, at)
	h.ids.Delete(app.name)
	if a := app.agreement; a != nil {
		c := a.edit()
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
	h.markDirty(app)
}

// remove forgets a group that was removed from the configuration. Its processes have already stopped.
func (h *History) remove(group string) {
	app := h.apps[group]
	if app == nil {
		return
	}
	if app.run != nil || app.agreement != nil {
		h.terminate(app, cause{reason: ForcedUpgrade, text: "it is not configured any more"}, time.Now())
		h.finish(app, time.Now())
	}
	delete(h.apps, group)
}

// scanProcesses reads the state of all processes. It runs at startup and after events were lost.
func (h *History) scanProcesses(first bool) {
	there := map[process.Namespec]bool{}
	for _, p := range h.cfg.Supervisor.Processes() {
		ns := namespec(p.Info)
		there[ns] = true
		app := h.application(ns.Group)
		m := app.member(ns.Process)
		if m.isNewerThan(p.Info) {
			continue
		}
		app.set(m, p.Info)
		m.spec = p.Spec
		if !p.Info.State.IsRunning() && p.Info.State != process.Stopping || m.run != nil && m.run == app.run {
			continue
		}
		h.applyStartsWhile(func(s start) bool { return !s.at.After(p.Info.Start) })
		fresh := app.run == nil
		h.attach(app, m, p.Info.Start)
		if fresh {
			app.run.found = first
		}
		if p.Info.State == process.Running {
			h.handleRunning(app, m)
		}
	}
	for name, app := range h.apps {
		for process := range app.processes {
			if !there[namespecOf(name, process)] {
				app.drop(process)
			}
		}
		if app.run != nil && app.up == 0 && app.stopping == 0 && app.expected.by.IsZero() {
			h.terminate(app, cause{reason: ServiceTerminated}, time.Now())
			h.finish(app, time.Now())
		}
	}
}

func namespec(i process.Info) process.Namespec { return namespecOf(i.Group, i.Name) }

func namespecOf(group, name string) process.Namespec {
	return process.Namespec{Group: group, Process: name}
}
