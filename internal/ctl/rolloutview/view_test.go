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

// newProgress returns a state of the nodes n1, n2 and so on, as an older daemon reports it.
func newProgress(phase ops.RolloutPhase, states string, lines ...string) Progress {
	p := Progress{Phase: phase, NewLines: lines}
	for i, state := range strings.Fields(states) {
		p.Nodes = append(p.Nodes, Node{Name: fmt.Sprint("n", i+1), State: state})
	}
	return p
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
	step(newProgress(ops.PhasePreparing, "waiting waiting", "n2: waiting for the version to be unpacked and prepared"), `
Preparing the new version
  n1  preparing
  n2  preparing`)
	step(newProgress(ops.PhaseMigrating, "waiting waiting", "n1: waiting for the prepare_once command"), `
Running prepare_once
  n1  preparing  waiting for the prepare_once command
  n2  queued`)
	const twoWaits = `
Rolling out: 0 of 2 nodes done
  n1  updating  waiting for shop:worker_0 to start
                earlier: waiting for shop:web_0 to pass its ready_check
                http://127.0.0.1:20000/up (last answer: HTTP status 404)
  n2  queued`
	step(newProgress(ops.PhaseUpdating, "changing waiting",
		"n1: changing", "n1: "+failedCheck, "n1: waiting for shop:worker_0 to start"), twoWaits)
	step(Progress{}, twoWaits) // The client has failed over to a node that does not know the roll-out yet.
	step(newProgress(ops.PhaseUpdating, "changing waiting", "n1: waiting for the soak of 10s to end"), `
Rolling out: 0 of 2 nodes done
  n1  updating  waiting for the observation period (--soak) of 10s to end
  n2  queued`)
	step(newProgress(ops.PhaseUpdating, "healthy changing",
		"n1: restarted shop:web_0; judged shop:web_0", "n1: warning: a redirect", "n1: good", "n2: changing"), `
n1: warning: a redirect
Rolling out: 1 of 2 nodes done
  n1  healthy   restarted shop:web_0
  n2  updating`)
	step(newProgress(ops.PhaseRollingBack, "rolling_back failed", "n2: it exited\nthe offer is withdrawn", "n2: going back"), `
n2: it exited
the offer is withdrawn
Rolling back
  n1  rolling back
  n2  failed`)
}

func TestStatusFitsSmallScreen(t *testing.T) {
	v := View{CanRedraw: true}
	states := strings.Repeat("healthy ", 50) + "changing left_out" + strings.Repeat(" waiting", 40)
	v.Update(newProgress(ops.PhaseUpdating, states, "n51: "+failedCheck))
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
	for name, states := range map[string]string{"dumb terminal": "healthy", "older daemon": ""} {
		t.Run(name, func(t *testing.T) {
			v := View{CanRedraw: states == ""}
			checkLines(t, v.Update(newProgress("", states, "n1: changing", "n1: "+failedCheck, "n1: judged a, b and 3 more",
				"n1: web: no requests", "n1: good", "n1: going back", "set 2 is withdrawn; set 1 is in use")), `
n1: updating
n1: `+failedCheck+`
n1: checked a, b and 3 more
n1: web received no requests from visitors while it was checked
n1: healthy
n1: rolling back
set 2 was rolled back; set 1 is in use`)
		})
	}
}

func TestCauseIsNeverTakenForWait(t *testing.T) {
	const cause = "n1: waiting for the lock has timed out"
	p := newProgress(ops.PhaseRollingBack, "failed", cause)
	p.Cause = cause
	v := View{CanRedraw: true}
	checkLines(t, v.Update(p), "\n"+cause)
}

func TestTableEscapesControlCharacters(t *testing.T) {
	v := View{CanRedraw: true}
	v.Update(newProgress(ops.PhaseUpdating, "changing", "n1: waiting for \x1b[2J"))
	checkLines(t, v.Status(80, 20), "\n  n1  updating  waiting for \\x1b[2J")
}

// TestFactsDecideInsteadOfWording uses texts that the parser for older daemons would misread.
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
		{Node: "n3", Text: "judged web"}, // An older Master has dropped the facts.
	}
	p := newProgress(ops.PhaseUpdating, "healthy changing healthy", progress.Lines(notes)...)
	p.Notes = notes
	v := View{CanRedraw: true}
	texts := v.Update(p)
	checkLines(t, append(texts, v.Status(80, 20)...), `
n1: waiting for nothing is withdrawn
n1: good
  n1  healthy   wrote /etc/my site.conf and 2 more
  n2  updating  db starts
                earlier: web fails
  n3  healthy   checked web`)
}

func TestTableOmitsEmptySummaryBesideActions(t *testing.T) {
	const nothing = "no process was restarted or judged"
	v := View{CanRedraw: true}
	v.Update(newProgress(ops.PhaseUpdating, "healthy healthy",
		"n1: "+nothing, "n1: judged mail:queue", "n2: "+nothing, "n2: "+nothing))
	checkLines(t, v.Status(80, 20), `
  n1  healthy  checked mail:queue
  n2  healthy  no process was restarted or checked`)
}
