package dashboard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// tailLines and tailBytes limit the log excerpt that is shown for a failed start.
	tailLines, tailBytes = 20, 8 << 10
	// maxNamed is the maximum number of processes that a result message lists by name.
	maxNamed = 6
)

// failure is the error of a job, with the last log lines of the process that did not start.
type failure struct{ text, tail string }

func (f *failure) Error() string { return f.text }

// failedStarts are the RPC fault codes that mean a start was attempted and failed.
var failedStarts = []int{rpc.AbnormalTermination, rpc.SpawnError, rpc.NotRunning}

// verifyOutcome compares the forecast of a job with the cluster state after it, and returns the result text.
// The argument err is the error of the job's RPC calls.
func (d *Dashboard) verifyOutcome(ctx context.Context, r task, before *cluster.View, err error) (string, error) {
	// The scheduler has checked the successor of each replica, and its error names the one that has failed.
	inTurn := "restarted " + plural(len(r.turns.starts), "replica", "replicas") + " in turn"
	if r.turns.names != nil && len(r.Starts) == 0 {
		return inTurn, err
	}
	if r.isByRules {
		r.Stops = nil
		for i := range r.Starts {
			r.Starts[i].Node = ""
		}
	}
	if err != nil && len(r.Starts) == 0 {
		return "", err
	}
	var fault *rpc.Fault
	if len(r.Starts) == 1 && errors.As(err, &fault) && !slices.Contains(failedStarts, fault.Code) {
		return "", err
	}
	var missing, remain []Place
	var v *cluster.View
	check := func(now *cluster.View) bool {
		v = now
		missing = nil
		remain = nil
		settled := true
		for _, p := range r.Starts {
			up, isFinal, at := checkStarted(before, now, p)
			isHalted := (r.completesSequence || r.restartsSequence) && r.messages[p.Process] != ""
			settled = settled && (isFinal || isHalted)
			if isHalted && infoAt(now, at) != nil && infoAt(now, at).State == process.Stopped {
				// The process may have been stopped by the strategy STOP rather than by a user.
				at.Why = r.messages[p.Process]
			}
			if !up {
				missing = append(missing, at)
			}
		}
		for _, p := range r.Stops {
			again := slices.ContainsFunc(r.Starts, func(s Place) bool {
				mayBeSameNode := s.Node == "" || s.Node == p.Node
				return s.Process == p.Process && mayBeSameNode
			})
			if info := infoAt(now, p); info != nil && !info.State.IsStopped() && !again {
				remain = append(remain, Place{Process: p.Process, Node: p.Node, Why: info.State.String()})
			}
		}
		return settled && len(remain) == 0
	}
	if !check(d.newest()) {
		wait, cancel := context.WithTimeout(ctx, d.showTimeout)
		d.waitForView(wait, check)
		cancel()
	}
	s := renderer{view: v}
	switch {
	case len(missing) > 0:
		return "", d.explainFailedStarts(ctx, s, r, missing, err)
	case err != nil:
		return "", err
	case len(remain) > 0:
		return "", errors.New("not everything has stopped: " +
			s.joinPlacements(remain, func(p Place) string { return p.Process + " is " + p.Why }))
	}
	text := cmp.Or(r.messages[""], s.outcome(r))
	if r.turns.names != nil {
		text += "; " + inTurn
	}
	if n := len(r.resumes); n > 0 {
		text += "; resumed " + plural(n, "schedule", "schedules")
	}
	return text, nil
}

func infoAt(v *cluster.View, p Place) *cluster.ProcessInfo {
	if known := v.Process(process.ParseNamespec(p.Process)); known != nil {
		return known.At(p.Node)
	}
	return nil
}

// checkStarted reports whether process p has started since the View before, or has run and exited as expected.
// isFinal reports whether the start attempt is over. The result at holds the node of the attempt and the reason
// for a failure.
func checkStarted(before, now *cluster.View, p Place) (up, isFinal bool, at Place) {
	shown := now.Process(process.ParseNamespec(p.Process))
	if shown == nil {
		return false, true, p
	}
	last := doctor.LatestCopy(shown)
	hasMoved := shown.IsReplica && shown.At(p.Node) == nil
	if p.Node != "" && !hasMoved {
		last = &cluster.ProcessAt{Identifier: p.Node, Info: shown.At(p.Node)}
	}
	if shown.Reason != "" && len(shown.Running) == 0 { // the process was not placed on any node
		return false, true, Place{Process: p.Process, Why: renderer{view: now}.failureReason(shown, last)}
	}
	if last == nil || last.Info == nil {
		return false, false, p
	}
	info := last.Info
	was := infoAt(before, Place{Process: p.Process, Node: last.Identifier})
	reset := was == nil || was.Start != info.Start
	if shown.IsReplica && p.Node == "" && info.State == process.Running {
		reset = true // With replicas=all, the start may have concerned only the copies on other nodes.
	}
	up = reset && (info.State == process.Running || info.State == process.Exited && info.Expected)
	isFinal = reset && (info.State != process.Starting || info.BlockedBy != "") && info.State != process.Stopping
	at = Place{Process: p.Process, Node: last.Identifier}
	switch {
	case !reset: // the available information is about an earlier start
	case info.State == process.Stopping || info.State == process.Stopped:
		at.Why = "a user has stopped it"
	default:
		at.Why = cmp.Or(renderer{view: now}.failureReason(shown, last), "it is "+info.State.String())
	}
	return up, isFinal, at
}

// explainFailedStarts returns an error that says why processes did not start, with the last log lines of the
// first of them.
func (d *Dashboard) explainFailedStarts(ctx context.Context, s renderer, r task, missing []Place, err error) error {
	first := missing[0]
	reason := func(p Place) string {
		text := ""
		if err != nil {
			text = faultText(err)
		}
		return cmp.Or(p.Why, r.messages[p.Process], text, "it did not come up")
	}
	f := &failure{text: first.Process + " did not start: " + reason(first)}
	if len(r.Starts) > 1 {
		f.text = fmt.Sprintf("%d of %d did not start: %s", len(missing), len(r.Starts),
			s.joinPlacements(missing, func(p Place) string { return p.Process + ": " + reason(p) }))
	}
	if first.Node == "" {
		return f
	}
	ctx, cancel := context.WithTimeout(ctx, d.showTimeout)
	defer cancel()
	for _, channel := range []string{"stderr", "stdout"} {
		if chunk, err := d.readLog(ctx, first.Node, first.Process, channel, lastOf(tailBytes)); err == nil &&
			strings.TrimSpace(chunk.Text) != "" {
			f.tail = lastLines(chunk.Text, tailLines)
			break
		}
	}
	return f
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// joinPlacements formats up to maxNamed placements as a list and counts the rest.
func (s renderer) joinPlacements(list []Place, say func(Place) string) string {
	var parts []string
	for _, p := range list[:min(len(list), maxNamed)] {
		parts = append(parts, say(p))
	}
	text := strings.Join(parts, "; ")
	if more := len(list) - maxNamed; more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	return text
}

// outcome describes the state after a successful job.
func (s renderer) outcome(r task) string {
	if name := processOf(r.JobRequest); name != "" {
		p := s.view.Process(process.ParseNamespec(name))
		if p == nil {
			return "done"
		}
		if actions[r.Action].schedule == pausesSchedule && p.RunsOnSchedule() {
			return name + " is paused"
		}
		return name + " is " + p.Shown.String() + s.onNodes(p.Running)
	}
	if len(r.Starts) == 0 {
		if len(r.Stops) > 0 {
			return plural(len(r.Stops), "process", "processes") + " stopped"
		}
		return "done"
	}
	at := map[string][]string{} // process names by node
	for _, p := range r.Starts {
		if last := doctor.LatestCopy(s.view.Process(process.ParseNamespec(p.Process))); last != nil {
			id := cmp.Or(p.Node, last.Identifier)
			at[id] = append(at[id], p.Process)
		}
	}
	var parts []string
	for _, id := range slices.Sorted(maps.Keys(at)) {
		query := strings.Join(at[id], ", ")
		if len(at[id]) > maxNamed {
			query = plural(len(at[id]), "process", "processes")
		}
		parts = append(parts, query+s.onNodes([]string{id}))
	}
	return "started " + strings.Join(parts, "; ")
}

// onNodes returns a suffix such as " on a and b", or "" if nodes is empty.
func (s renderer) onNodes(nodes []string) string {
	if len(nodes) == 0 {
		return ""
	}
	nicks := make([]string, len(nodes))
	for i, id := range nodes {
		nicks[i] = s.nick(id)
	}
	return " on " + strings.Join(nicks, " and ")
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
