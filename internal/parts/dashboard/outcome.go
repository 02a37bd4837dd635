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
	// tailLines and tailBytes are how much is shown of what a process wrote before its start failed.
	tailLines, tailBytes = 20, 8 << 10
	// maxNamed is how many processes are named in a sentence.
	maxNamed = 6
)

// failure is why a job failed, with the last lines of the process that did not start.
type failure struct{ text, tail string }

func (f *failure) Error() string { return f.text }

// failedStarts are the faults of starts that were tried and came to nothing.
var failedStarts = []int{rpc.AbnormalTermination, rpc.SpawnError, rpc.NotRunning}

// came compares what was to come of a job with what shows after it. err is what the calls said.
func (d *Dashboard) came(ctx context.Context, r order, before *cluster.View, err error) (string, error) {
	var fault *rpc.Fault
	if err != nil && (len(r.Starts) == 0 || len(r.Starts) == 1 && errors.As(err, &fault) &&
		!slices.Contains(failedStarts, fault.Code)) {
		return "", err
	}
	var missing, remain []Place
	var v *cluster.View
	look := func(now *cluster.View) bool {
		v = now
		missing = nil
		remain = nil
		settled := true
		for _, p := range r.Starts {
			up, sure, at := comes(before, now, p)
			settled = settled && sure
			if !up {
				missing = append(missing, at)
			}
		}
		for _, p := range r.Stops {
			again := slices.ContainsFunc(r.Starts, func(s Place) bool {
				return s.Process == p.Process && (s.Node == "" || s.Node == p.Node)
			})
			if info := infoAt(now, p); info != nil && !info.State.IsStopped() && !again {
				remain = append(remain, Place{Process: p.Process, Node: p.Node, Why: info.State.String()})
			}
		}
		return settled && len(remain) == 0
	}
	if !look(d.newest()) {
		wait, cancel := context.WithTimeout(ctx, d.showTimeout)
		d.see(wait, look)
		cancel()
	}
	s := shower{view: v}
	switch {
	case len(missing) > 0:
		return "", d.explain(ctx, s, r, missing, err)
	case err != nil:
		return "", err
	case len(remain) > 0:
		return "", errors.New("not everything has stopped: " +
			s.places(remain, func(p Place) string { return p.Process + " is " + p.Why }))
	}
	text := cmp.Or(r.said[""], s.outcome(r))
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

// comes reports whether a process has come up since a View before, where it was to or where the rules wanted, or has ended as it should; and
// whether that is sure by now. The place tells where it was tried, and why it is not up.
func comes(before, now *cluster.View, p Place) (up, sure bool, at Place) {
	shown := now.Process(process.ParseNamespec(p.Process))
	if shown == nil {
		return false, true, p
	}
	last := doctor.Last(shown)
	if p.Node != "" {
		last = &cluster.ProcessAt{Identifier: p.Node, Info: shown.At(p.Node)}
	}
	if shown.Reason != "" && len(shown.Running) == 0 { // it did not come to any node
		return false, true, Place{Process: p.Process, Why: shower{view: now}.why(shown, last)}
	}
	if last == nil || last.Info == nil {
		return false, false, p
	}
	info := last.Info
	was := infoAt(before, Place{Process: p.Process, Node: last.Identifier})
	anew := was == nil || was.Start != info.Start
	up = anew && (info.State == process.Running || info.State == process.Exited && info.Expected)
	sure = anew && (info.State != process.Starting || info.Culprit != "") && info.State != process.Stopping
	at = Place{Process: p.Process, Node: last.Identifier}
	switch {
	case !anew: // what is known is about an earlier start
	case info.State == process.Stopping || info.State == process.Stopped:
		at.Why = "a user has stopped it"
	default:
		at.Why = cmp.Or(shower{view: now}.why(shown, last), "it is "+info.State.String())
	}
	return up, sure, at
}

// explain tells why processes did not start, with the last lines of the first one.
func (d *Dashboard) explain(ctx context.Context, s shower, r order, missing []Place, err error) error {
	first := missing[0]
	why := func(p Place) string {
		said := ""
		if err != nil {
			said = faultText(err)
		}
		return cmp.Or(p.Why, r.said[p.Process], said, "it did not come up")
	}
	f := &failure{text: first.Process + " did not start: " + why(first)}
	if len(r.Starts) > 1 {
		f.text = fmt.Sprintf("%d of %d did not start: %s", len(missing), len(r.Starts),
			s.places(missing, func(p Place) string { return p.Process + ": " + why(p) }))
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

// see waits for a View that shows something, and reports whether one did before ctx ended. What a Supervisor alone shows is there at once.
func (d *Dashboard) see(ctx context.Context, look func(*cluster.View) bool) bool {
	if d.cfg.Node == nil {
		return look(d.newest())
	}
	watch := d.cfg.Node.Watch(1)
	defer watch.Close()
	for {
		select {
		case v := <-watch.C:
			if look(v) {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
}

func lastLines(text string, n int) string {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	return strings.Join(lines[max(0, len(lines)-n):], "\n")
}

// places names some places in a sentence.
func (s shower) places(list []Place, say func(Place) string) string {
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

// outcome says what is now.
func (s shower) outcome(r order) string {
	if name := processOf(r.JobRequest); name != "" {
		p := s.view.Process(process.ParseNamespec(name))
		if p == nil {
			return "done"
		}
		return name + " is " + p.Shown.String() + s.on(p.Running)
	}
	if len(r.Starts) == 0 {
		if len(r.Stops) > 0 {
			return plural(len(r.Stops), "process", "processes") + " stopped"
		}
		return "done"
	}
	at := map[string][]string{} // the processes of each node
	for _, p := range r.Starts {
		if last := doctor.Last(s.view.Process(process.ParseNamespec(p.Process))); last != nil {
			id := cmp.Or(p.Node, last.Identifier)
			at[id] = append(at[id], p.Process)
		}
	}
	var parts []string
	for _, id := range slices.Sorted(maps.Keys(at)) {
		what := strings.Join(at[id], ", ")
		if len(at[id]) > maxNamed {
			what = plural(len(at[id]), "process", "processes")
		}
		parts = append(parts, what+s.on([]string{id}))
	}
	return "started " + strings.Join(parts, "; ")
}

// on names nodes behind what is there, "" for none.
func (s shower) on(nodes []string) string {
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
