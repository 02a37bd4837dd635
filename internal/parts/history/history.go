// Package history writes down what happens to the programs of the node.
package history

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
	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// historyFolder is where the state folder has the history.
const historyFolder = "history"

// crashesFile has the crash reports, beside the history.
const crashesFile = "crashes.jsonl"

// Part keeps the history. Without a place for it, or with history=false, the history is in memory.
type Part struct{ base *base.Base }

// Open implements Part.
func (h *Part) Open(b *base.Base) (err error) {
	h.base = b
	o := b.Config.Supervisord
	dir := ""
	crashes := ""
	if o.History && base.HasPlace(b.Config) && b.State.Claim() == nil {
		dir = b.State.Path(historyFolder)
		crashes = filepath.Join(dir, crashesFile)
		b.Marks = logfile.OpenMarks(b.State.Path("times"), b.Log.Logger)
	}
	b.History, err = history.Open(dir, history.Limits{Bytes: o.HistoryBytes, Days: o.HistoryDays}, b.Log.Logger)
	if err != nil {
		b.Log.Warn("history cannot be kept: " + err.Error())
	}
	b.History.SetNode(o.Identifier)
	b.Crashes = crash.Open(crashes, b.Log.Logger)
	verb := "started"
	if b.Before != "" {
		verb = "upgraded from " + b.Before
	} else {
		b.Crashes.SkipOldKills()
	}
	b.History.Add(history.Record{
		Kind: history.Daemon,
		Text: fmt.Sprintf("supervisord %s %s, with pid %d", build.Version, verb, os.Getpid()),
	})
	b.OnChange(h.recorded)
	return nil
}

// Run implements Part.
func (h *Part) Run(context.Context) {}

// Close implements Part.
func (h *Part) Close() error {
	r := history.Record{Kind: history.Daemon, Text: "supervisord ended"}
	if h.base.Supervisor != nil {
		by := h.base.Supervisor.EndedBy()
		r = base.CausedBy(by, r)
		if who := by.String(); who != "" {
			r.Text += " by " + who
		}
	}
	h.base.History.Add(r)
	return h.close()
}

func (h *Part) close() error {
	h.base.FlushRefusals()
	return h.base.InTime(func() {
		h.base.History.Close()
		h.base.Crashes.Close()
		if h.base.Marks != nil {
			h.base.Marks.Close()
		}
	})
}

// FrozenAs implements Freezer.
func (h *Part) FrozenAs() string { return "history" }

// Freeze implements Freezer. The next image has the files, and the daemon has not ended.
func (h *Part) Freeze(context.Context) (json.RawMessage, error) { return nil, h.close() }

// Thaw implements Freezer.
func (h *Part) Thaw(json.RawMessage) error { return nil }

// recorded puts what has happened to a process or a group into the history.
func (h *Part) recorded(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		i := &ev.Change.Info
		h.base.History.Add(base.CausedBy(i.Cause.By, history.Record{
			Kind:    history.Process,
			Name:    i.Namespec().String(),
			State:   i.State.String(),
			Text:    changeText(i),
			Alarm:   alarm(i),
			Event:   changeEvent(i),
			Outcome: outcome(i),
			PID:     ev.Change.PID,
			Job:     !i.NextRun.IsZero(),
			First: i.State == process.Starting && i.Cause != (process.Cause{}) && i.Cause.By.Door != caller.Repair ||
				i.State == process.Stopping,
		}))
	case event.RunChanged:
		h.base.History.Add(base.CausedBy(ev.Run.Cause.By, runRecord(&ev.RunChanged)))
	case event.HealthChanged:
		i := &ev.Info
		text := i.Namespec().String() + " is healthy again"
		what := history.EventOther
		if i.Unhealthy.Reason != "" {
			text = i.Namespec().String() + " is unhealthy: " + i.Unhealthy.Reason
			what = history.EventUnhealthy
		}
		h.base.History.Add(history.Record{
			Kind:  history.Process,
			Name:  i.Namespec().String(),
			State: i.State.String(),
			Text:  text,
			Alarm: alarm(i),
			Event: what,
		})
	case event.GroupAdded:
		if h.base.Supervisor != nil { // else it is the start of the daemon
			h.configured(ev.Group+":*", "group "+ev.Group+" was added: "+h.programsOf(ev.Group), ev.By)
		}
	case event.GroupRemoved:
		h.configured(ev.Group+":*", "group "+ev.Group+" was removed", ev.By)
	case event.ProcessAdded:
		name := ev.Info.Namespec().String()
		h.configured(name, name+" was added", ev.By)
	case event.ProcessRemoved:
		name := ev.Info.Namespec().String()
		h.configured(name, name+" was removed", ev.Info.Cause.By)
	}
}

// alarm returns what is wrong with a process, in the words of [notify:x] when=.
func alarm(i *process.Info) string {
	if found := doctor.Process(i, time.Now()); len(found) > 0 {
		return string(found[0].Check)
	}
	if i.State == process.Stopping && i.Cause.Kind == caller.ReasonMemory {
		return config.NotifyUnhealthy
	}
	return ""
}

// configured puts a change of the configuration into the history.
func (h *Part) configured(name, text string, by caller.Caller) {
	if who := by.String(); who != "" {
		text += ", by " + who
	}
	h.base.History.Add(base.CausedBy(by, history.Record{Kind: history.Config, Name: name, Text: text}))
}

func (h *Part) programsOf(group string) string {
	g, err := h.base.Supervisor.Group(group)
	if err != nil { // it was removed again
		return ""
	}
	var names []string
	for _, p := range g.Processes {
		names = append(names, p.Info.Name)
	}
	return strings.Join(names, ", ")
}

// changeEvent classifies the sentence of changeText.
func changeEvent(i *process.Info) history.Event {
	switch {
	case i.State == process.Starting && i.Cause == (process.Cause{}):
		return history.EventRestart
	case i.State == process.Starting && i.Cause.Kind == caller.ReasonSchedule:
		return history.EventScheduledStart
	case i.State == process.Exited && !i.Expected:
		return history.EventUnexpectedExit
	}
	return history.EventOther
}

// outcome says how a run has ended, and who ended it. It returns "" if the process is not in a stopped state.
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

// changeText says in a sentence what has become of a process, and why.
func changeText(i *process.Info) string {
	var why []string
	say := func(text string) {
		if text != "" {
			why = append(why, text)
		}
	}
	switch i.State {
	case process.Starting:
		if i.Cause == (process.Cause{}) {
			say("started again by itself")
		}
		if i.Waiting != "" {
			say("waits for " + i.Waiting)
		}
	case process.Running:
		say(fmt.Sprintf("pid %d", i.PID))
	case process.Backoff, process.Fatal:
		say(i.SpawnErr)
		say(i.How)
	case process.Stopped, process.Exited:
		say(i.How)
		if i.State == process.Exited && !i.Expected {
			say("not expected")
		}
	}
	say(i.Cause.Why)
	if by := i.Cause.By.String(); by != "" {
		say("by " + by)
	}
	text := i.Namespec().String() + " is " + i.State.String()
	if len(why) > 0 {
		text += ": " + strings.Join(why, ", ")
	}
	return text
}
