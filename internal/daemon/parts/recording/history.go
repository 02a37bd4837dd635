package recording

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// historyFolder is the subfolder of the state folder that holds the history.
const historyFolder = "history"

// crashesFile is the file in historyFolder that holds the crash reports.
const crashesFile = "crashes.jsonl"

// catalogFile is the file in the state folder that lists the logs of current and former replicas.
const catalogFile = "replica-logs.json"

// Part records the history of the node. Without a state folder, or with history=false, the history is kept in
// memory.
type Part struct {
	deps *Deps

	log     *history.Log
	actions *actionlog.Recorder
	marks   *logfile.TimeIndex
	crashes *crash.Store
	catalog *catalog.Catalog
	outages outages
	clocks  doctor.JobClocks
	// supervisor is nil until the process manager has opened.
	supervisor *supervisor.Supervisor
}

// Open implements base.Part.
func (h *Part) Open() (err error) {
	deps := h.deps
	o := deps.Config.Supervisord
	dir := ""
	crashes := ""
	catalogPath := ""
	if o.History && statedir.IsAvailable(deps.Config) && deps.State.Claim() == nil {
		dir = deps.State.Path(historyFolder)
		crashes = filepath.Join(dir, crashesFile)
		catalogPath = deps.State.Path(catalogFile)
		h.marks = logfile.OpenTimeIndex(deps.State.Path("times"), deps.Log.Logger)
	}
	h.log, err = history.Open(dir, history.Limits{Bytes: o.HistoryBytes, Days: o.HistoryDays}, deps.Log.Logger)
	if err != nil {
		deps.Log.Warn("history cannot be kept: " + err.Error())
	}
	h.actions = actionlog.NewRecorder(h.log)
	h.log.SetNode(o.Identifier)
	h.crashes = crash.Open(crashes, deps.Log.Logger)
	h.catalog = catalog.Open(catalogPath, deps.Log.Logger)
	verb := "started"
	if deps.PreviousVersion != "" {
		verb = "upgraded from " + deps.PreviousVersion
	} else {
		h.crashes.SkipOldKills()
	}
	h.log.Add(history.Record{
		Kind: history.Daemon,
		Text: fmt.Sprintf("supervisord %s %s, with pid %d", build.Version, verb, os.Getpid()),
	})
	deps.OnChange(h.recordEvent)
	deps.AddProblems(func() []doctor.Problem { return h.clocks.Problems(time.Now()) })
	return nil
}

// Run implements base.Part.
func (h *Part) Run(context.Context) {}

// Close implements base.Part.
func (h *Part) Close() error {
	r := history.Record{Kind: history.Daemon, Text: "supervisord ended"}
	if h.supervisor != nil {
		by := h.supervisor.EndedBy()
		r = actionlog.CausedBy(by, r)
		if callerName := by.String(); callerName != "" {
			r.Text += " by " + callerName
		}
	}
	h.log.Add(r)
	return h.close()
}

func (h *Part) close() error {
	h.actions.FlushRefusals()
	return statedir.AwaitDisk(h.deps.State, func() {
		h.log.Close()
		h.crashes.Close()
		h.catalog.Close()
		if h.marks != nil {
			h.marks.Close()
		}
	})
}

// FrozenAs implements base.Freezer.
func (h *Part) FrozenAs() string { return "history" }

// Freeze implements base.Freezer. It closes the files for the new binary, without recording that the daemon
// ended.
func (h *Part) Freeze(context.Context) (json.RawMessage, error) { return nil, h.close() }

// Thaw implements base.Freezer.
func (h *Part) Thaw(json.RawMessage) error { return nil }

// recordEvent adds a change of a process or group to the history.
func (h *Part) recordEvent(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		i := &ev.Change.Info
		h.catalog.Record(i, ev.Spec)
		h.log.Add(actionlog.CausedBy(i.Cause.By, history.Record{
			Kind:    history.Process,
			Name:    i.Namespec().String(),
			State:   i.State.String(),
			Text:    changeText(i),
			Alarm:   h.outages.alarmFor(i, ev.Spec, time.Now()),
			Event:   changeEvent(i),
			Outcome: outcome(i),
			PID:     ev.Change.PID,
			Job:     !i.NextRun.IsZero(),
			First: i.State == process.Starting && i.Cause != (process.Cause{}) && i.Cause.By.API != caller.Repair ||
				i.State == process.Stopping,
		}))
	case event.RunChanged:
		h.clocks.Observe(&ev.RunChanged, time.Now())
		h.log.Add(actionlog.CausedBy(ev.Run.Cause.By, runRecord(&ev.RunChanged)))
	case event.HealthChanged:
		i := &ev.Info
		text := i.Namespec().String() + " is healthy again"
		kind := history.EventOther
		if i.Unhealthy.Reason != "" {
			text = i.Namespec().String() + " is unhealthy: " + i.Unhealthy.Reason
			kind = history.EventUnhealthy
		} else if i.Gate.Reason != "" {
			text = i.Namespec().String() + " gets visitors: " + i.Gate.Reason
		}
		h.log.Add(history.Record{
			Kind:  history.Process,
			Name:  i.Namespec().String(),
			State: i.State.String(),
			Text:  text,
			Alarm: alarm(i),
			Event: kind,
		})
	case event.GroupAdded:
		// The groups that are added while the daemon starts are not recorded. Supervisor is still nil then.
		if h.supervisor != nil {
			h.recordConfigChange(ev.Group+":*", describeAddedGroup(ev.Group, h.programsOf(ev.Group)), ev.By)
		}
	case event.GroupRemoved:
		h.recordConfigChange(ev.Group+":*", "group "+ev.Group+" was removed", ev.By)
	case event.ProcessAdded:
		name := ev.Info.Namespec().String()
		h.recordConfigChange(name, name+" was added", ev.By)
	case event.ProcessRemoved:
		name := ev.Info.Namespec().String()
		h.recordConfigChange(name, name+" was removed", ev.Info.Cause.By)
	}
}

// alarm returns the problem of a process as a value of the when= option of [notify:x], or "" if there is none.
func alarm(i *process.Info) string {
	if found := doctor.Process(i, time.Now()); len(found) > 0 && !doctor.MayBeWarmingUp(found[0], i) {
		return string(found[0].Check)
	}
	if i.State == process.Stopping && i.Cause.Kind == caller.ReasonMemory {
		return config.NotifyUnhealthy
	}
	return ""
}

// recordConfigChange adds a configuration change to the history.
func (h *Part) recordConfigChange(name, text string, by caller.Caller) {
	if callerName := by.String(); callerName != "" {
		text += ", by " + callerName
	}
	h.log.Add(actionlog.CausedBy(by, history.Record{Kind: history.Config, Name: name, Text: text}))
}

// describeAddedGroup returns the text for a new group. A group of replicas has no processes until the Master has placed
// them.
func describeAddedGroup(group, processes string) string {
	text := "group " + group + " was added"
	if processes != "" {
		text += ": " + processes
	}
	return text
}

func (h *Part) programsOf(group string) string {
	g, err := h.supervisor.Group(group)
	// The group may have been removed again in the meantime.
	if err != nil {
		return ""
	}
	var names []string
	for _, p := range g.Processes {
		names = append(names, p.Info.Name)
	}
	return strings.Join(names, ", ")
}

// changeEvent returns the kind of history event for the state that a process has just entered.
func changeEvent(i *process.Info) history.Event {
	switch {
	case i.State == process.Starting && i.Cause == (process.Cause{}):
		return history.EventRestart
	case i.State == process.Starting && i.Cause.Kind == caller.ReasonSchedule:
		return history.EventScheduledStart
	case i.State == process.Stopping && i.Cause.Kind == caller.ReasonMemory:
		return history.EventMemoryRestart
	case i.State == process.Exited && !i.Expected:
		return history.EventUnexpectedExit
	}
	return history.EventOther
}

// outcome describes how a run ended and which caller stopped it. It returns "" if the process is not stopped.
func outcome(i *process.Info) string {
	if !i.State.IsStopped() {
		return ""
	}
	var parts []string
	if i.State == process.Fatal {
		parts = append(parts, i.SpawnErr)
	}
	if i.State != process.Unknown {
		parts = append(parts, i.How)
	}
	if i.Cause.Kind != caller.ReasonSchedule { // The schedule is why the run began, not why it ended.
		parts = append(parts, i.Cause.Why)
	}
	if by := i.Cause.By.String(); by != "" {
		parts = append(parts, "by "+by)
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), ", ")
}

// changeText returns a sentence with the new state of a process and the reasons for it.
func changeText(i *process.Info) string {
	var reasons []string
	addReason := func(text string) {
		if text != "" {
			reasons = append(reasons, text)
		}
	}
	switch i.State {
	case process.Starting:
		if i.Cause == (process.Cause{}) {
			addReason("started again by itself")
		}
		if i.Waiting != "" {
			addReason("waits for " + i.Waiting)
		}
	case process.Running:
		addReason(fmt.Sprintf("pid %d", i.PID))
	case process.Backoff, process.Fatal:
		addReason(i.SpawnErr)
		addReason(i.How)
	case process.Stopped, process.Exited:
		addReason(i.How)
		if i.State == process.Exited && !i.Expected {
			addReason("not expected")
		}
	}
	addReason(i.Cause.Why)
	if by := i.Cause.By.String(); by != "" {
		addReason("by " + by)
	}
	text := i.Namespec().String() + " is " + i.State.String()
	if len(reasons) > 0 {
		text += ": " + strings.Join(reasons, ", ")
	}
	return text
}
