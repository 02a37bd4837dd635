package api

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process"
)

// explainReplicas implements ops.why for the name of a replica or of a replicated program.
func (o *operations) explainReplicas(ctx context.Context, name process.Namespec, p *cluster.ProgramView) (Why, error) {
	var replicas []cluster.ReplicaView
	for _, r := range listedReplicas(p) {
		if name == p.Name || name == r.Name {
			replicas = append(replicas, r)
		}
	}
	state, lines := summarizeReplicas(p, replicas)
	if len(replicas) == 0 || replicas[0].Info == nil || len(replicas) > 1 && !p.Options.IsOnAllNodes {
		causes := o.findCauses(ctx, name.String())
		text := strings.Join(append(lines, formatCauses(causes, time.Now(), false)...), "\n")
		return Why{Name: name.String(), State: state, Text: text, Causes: causes}, nil
	}
	// The name stands for one process name, about which the nodes know more than the scheduler does.
	w, err := o.topology.explainEverywhere(ctx, o, replicas[0].Name.String())
	if len(replicas) == 1 {
		lines = []string{"its node is " + replicas[0].Nick}
		if reason := replicas[0].Reason; reason != "" {
			lines = append(lines, reason)
		}
	}
	summary := cutSummary(w.Text)
	w.Text = summary + "\n" + strings.Join(lines, "\n") + w.Text[len(summary):]
	return w, err
}

// explainApp implements ops.why for the name of an app. Its state is that of the first replica that is not RUNNING, if
// any. Jobs and programs without replicas do not count for the state.
func (o *operations) explainApp(ctx context.Context, name string, programs []*cluster.ProgramView) Why {
	client := caller.From(ctx)
	w := Why{Name: name, Causes: []history.Record{}}
	var lines []string
	if len(programs) == 0 {
		lines = []string{name + " has no version in use"}
	}
	for _, p := range programs {
		replicas, isVisible := visibleReplicas(client, p)
		if !isVisible {
			continue
		}
		state, summary := summarizeReplicas(p, replicas)
		lines = append(lines, summary...)
		if !p.Options.IsJob && len(replicas) > 0 && (w.State == "" || w.State == process.Running.String()) {
			w.State = state
		}
	}
	if client.MayAccessAll(name) {
		w.Causes = o.findCauses(ctx, name)
	}
	w.State = cmp.Or(w.State, process.Stopped.String())
	w.Text = strings.Join(append(lines, formatCauses(w.Causes, time.Now(), false)...), "\n")
	return w
}

// summarizeReplicas returns a line for each replica, and the state of the first one that is not RUNNING, if any.
func summarizeReplicas(p *cluster.ProgramView, replicas []cluster.ReplicaView) (state string, lines []string) {
	if len(replicas) == 0 {
		return process.Stopped.String(), []string{p.Name.String() + " has no replicas"}
	}
	for _, r := range replicas {
		line := fmt.Sprintf("%s is %s", r.Name, replicaState(r))
		if r.Nick != "" {
			line += " on " + r.Nick
		}
		if r.Reason != "" {
			line += ": " + r.Reason
		}
		lines = append(lines, line)
		if state == "" || state == process.Running.String() {
			state = replicaState(r)
		}
	}
	return state, lines
}
