package rolloutview

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

const failedCheck = "waiting for shop:web_0 to pass its ready_check http://127.0.0.1:20000/up (last answer: HTTP status 404)"

// newProgress returns a state of the nodes n1, n2 and so on, in which all notes are new.
func newProgress(phase ops.RolloutPhase, states string, notes ...progress.Note) Progress {
	p := Progress{Phase: phase, NewLines: progress.Lines(notes), Notes: notes}
	for i, state := range strings.Fields(states) {
		p.Nodes = append(p.Nodes, Node{Name: fmt.Sprint("n", i+1), State: state})
	}
	return p
}

func newState(node, text, display string) progress.Note {
	return progress.New(progress.KindState, text).DisplayedAs(display).On(node)
}

func newWait(node, process, text string) progress.Note {
	return progress.Note{Node: node, Text: text, Facts: progress.Facts{Kind: progress.KindWait, Process: process}}
}

func newFailedCheck(node string) progress.Note {
	note := newWait(node, "shop:web_0", failedCheck)
	note.Kind = progress.KindFailedCheck
	return note
}

func checkLines(t *testing.T, lines []string, want string) {
	t.Helper()
	if got := "\n" + strings.Join(lines, "\n"); got != want {
		t.Errorf("got:%s\nwant:%s", got, want)
	}
}

func TestStatusFollowsRollout(t *testing.T) {
	v := View{CanRedraw: true}
	step := func(p Progress, want string) {
		t.Helper()
		texts := v.Update(p)
		checkLines(t, slices.Concat(texts, []string{v.Heading()}, v.Status(80, 20)), want)
	}
	step(newProgress(ops.PhasePreparing, "waiting waiting",
		newWait("n2", "", "waiting for the version to be unpacked and prepared")), `
Preparing the new version
  n1  preparing
  n2  preparing`)
	step(newProgress(ops.PhaseMigrating, "waiting waiting", newWait("n1", "", "waiting for the prepare_once command")), `
Running prepare_once
  n1  preparing  waiting for the prepare_once command
  n2  queued`)
	const twoWaits = `
Rolling out: 0 of 2 nodes done
  n1  updating  waiting for shop:worker_0 to start
                earlier: waiting for shop:web_0 to pass its ready_check
                http://127.0.0.1:20000/up (last answer: HTTP status 404)
  n2  queued`
	step(newProgress(ops.PhaseUpdating, "changing waiting", newState("n1", "changing", "updating"),
		newFailedCheck("n1"), newWait("n1", "shop:worker_0", "waiting for shop:worker_0 to start")), twoWaits)
	step(Progress{}, twoWaits) // The client has failed over to a node that does not know the roll-out yet.
	soak := newWait("n1", "", "waiting for the soak of 10s to end").
		DisplayedAs("waiting for the observation period (--soak) of 10s to end")
	step(newProgress(ops.PhaseUpdating, "changing waiting", soak), `
Rolling out: 0 of 2 nodes done
  n1  updating  waiting for the observation period (--soak) of 10s to end
  n2  queued`)
	actions := progress.Summarize(
		progress.Action{Verb: progress.Restarted, Names: []string{"shop:web_0"}},
		progress.Action{Verb: progress.Checked, Names: []string{"shop:web_0"}},
	)
	step(newProgress(ops.PhaseUpdating, "healthy changing", actions.On("n1"),
		progress.Message("warning: a redirect").On("n1"),
		newState("n1", "good", "healthy"), newState("n2", "changing", "updating")), `
n1: warning: a redirect
Rolling out: 1 of 2 nodes done
  n1  healthy   restarted shop:web_0
  n2  updating`)
	step(newProgress(ops.PhaseRollingBack, "rolling_back failed",
		progress.Message("it exited\nthe offer is withdrawn").On("n2"), newState("n2", "going back", "rolling back")), `
n2: it exited
the offer is withdrawn
Rolling back
  n1  rolling back
  n2  failed`)
}

func TestStatusFitsSmallScreen(t *testing.T) {
	v := View{CanRedraw: true}
	states := strings.Repeat("healthy ", 50) + "changing left_out" + strings.Repeat(" waiting", 40)
	v.Update(newProgress(ops.PhaseUpdating, states, newFailedCheck("n51")))
	checkLines(t, v.Status(42, 7), `
  n52  skipped
  n51  updating
    waiting for shop:web_0 to pass its
    ready_check http://127.0.0.1:20000/up
    (last answer: HTTP status 404)
  n53  queued
  and 89 more: 39 queued, 50 healthy`)
}

func TestChangesBecomeLinesWithoutTable(t *testing.T) {
	for name, states := range map[string]string{"dumb terminal": "healthy", "no nodes": ""} {
		t.Run(name, func(t *testing.T) {
			v := View{CanRedraw: states == ""}
			checked := progress.Summarize(progress.Action{Verb: progress.Checked, Names: []string{"a", "b"}, Omitted: 3})
			result := progress.Message("set 2 is withdrawn; set 1 is in use").
				DisplayedAs("set 2 was rolled back; set 1 is in use")
			checkLines(t, v.Update(newProgress("", states, newState("n1", "changing", "updating"), newFailedCheck("n1"),
				checked.On("n1"), newState("n1", "good", "healthy"),
				newState("n1", "going back", "rolling back"), result)), `
n1: updating
n1: `+failedCheck+`
n1: checked a, b and 3 more
n1: healthy
n1: rolling back
set 2 was rolled back; set 1 is in use`)
		})
	}
}

func TestTableEscapesControlCharacters(t *testing.T) {
	v := View{CanRedraw: true}
	v.Update(newProgress(ops.PhaseUpdating, "changing", newWait("n1", "", "waiting for \x1b[2J")))
	checkLines(t, v.Status(80, 20), "\n  n1  updating  waiting for \\x1b[2J")
}

// TestFactsDecideInsteadOfWording uses texts that look like those of other kinds.
func TestFactsDecideInsteadOfWording(t *testing.T) {
	notes := []progress.Note{
		progress.Summarize(
			progress.Action{Verb: progress.Wrote, Names: []string{"/etc/my site.conf"}, Omitted: 2},
			progress.Action{Verb: progress.Checked, Names: []string{"web"}},
		).On("n1"),
		progress.Message("waiting for nothing is withdrawn").On("n1"),
		progress.New("future kind", "good").On("n1"),
		{Node: "n2", Text: "web fails", Facts: progress.Facts{Kind: progress.KindFailedCheck, Process: "web"}},
		{Node: "n2", Text: "db", Facts: progress.Facts{Kind: progress.KindWait, Process: "db", Display: "db starts"}},
		{Node: "n3", Text: "judged web"}, // An earlier release has stored it without facts.
	}
	p := newProgress(ops.PhaseUpdating, "healthy changing healthy", notes...)
	v := View{CanRedraw: true}
	texts := v.Update(p)
	checkLines(t, append(texts, v.Status(80, 20)...), `
n1: waiting for nothing is withdrawn
n1: good
n3: judged web
  n1  healthy   wrote /etc/my site.conf and 2 more
  n2  updating  db starts
                earlier: web fails
  n3  healthy`)
}

func TestTableOmitsEmptySummaryBesideActions(t *testing.T) {
	nothing := progress.Summarize()
	checked := progress.Summarize(progress.Action{Verb: progress.Checked, Names: []string{"mail:queue"}})
	v := View{CanRedraw: true}
	v.Update(newProgress(ops.PhaseUpdating, "healthy healthy",
		nothing.On("n1"), checked.On("n1"), nothing.On("n2"), nothing.On("n2")))
	checkLines(t, v.Status(80, 20), `
  n1  healthy  checked mail:queue
  n2  healthy  no process was restarted or checked`)
}
