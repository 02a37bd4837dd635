package api

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// JobName identifies a scheduled job in the result of ops.getJobs.
type JobName struct {
	Group string `xmlrpc:"group"`
	Name  string `xmlrpc:"name"`
	// IsStoppedByAll is true if "stop all" on this node keeps the job paused.
	IsStoppedByAll bool `xmlrpc:"stopped_by_all,omitempty"`
	// IsPaused is true if the schedule is paused on this node. For a job that only other nodes have, or that one node
	// runs for all, it is true if the schedule is active on no node.
	IsPaused bool `xmlrpc:"paused,omitempty"`
}

func (j JobName) namespec() process.Namespec {
	return process.Namespec{Group: j.Group, Process: j.Name}
}

// jobMethods returns the RPC methods that list scheduled jobs and resume their schedules. A client that starts
// many processes one by one uses them to avoid running the jobs immediately.
func (o *operations) jobMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.getJobs",
			Doc:    "List the scheduled jobs. A start request runs a job immediately only if it names the job explicitly.",
			Access: rpc.Read,
			Result: rpc.Result{Kind: rpc.Array, Doc: "the jobs of this node and of its cluster", Type: []JobName(nil)},
			Fn:     func(context.Context, rpc.Args) (any, error) { return o.listJobs(), nil },
		},
		{
			Name:   "ops.resumeJob",
			Doc:    "Resume the schedule of a job without running it.",
			Access: rpc.Act,
			Params: []rpc.Param{nameParam, {
				Name:     "everywhere",
				Kind:     rpc.Boolean,
				Optional: true,
				Default:  false,
				Doc:      "resume the schedule on all nodes that have the job",
			}},
			Result: rpc.Result{Kind: rpc.String, Doc: "a message about the job's next run", Type: ""},
			Fn:     o.resumeJob,
		},
	}
}

func (o *operations) listJobs() []JobName {
	jobs := []JobName{}
	isListed := map[process.Namespec]bool{}
	add := func(ns process.Namespec, isJob bool) {
		if isJob && !isListed[ns] {
			job := JobName{Group: ns.Group, Name: ns.Process, IsStoppedByAll: o.sup.IsPausedByAll(ns), IsPaused: o.isPaused(ns)}
			jobs = append(jobs, job)
			isListed[ns] = true
		}
	}
	for _, p := range o.sup.Processes() {
		add(p.Spec.Namespec(), p.Spec.RunsOnSchedule())
	}
	for _, app := range o.nodes.View().Applications {
		for _, p := range app.Processes {
			add(p.Namespec, p.RunsOnSchedule())
		}
	}
	return jobs
}

// isPaused returns JobName.IsPaused.
func (o *operations) isPaused(job process.Namespec) bool {
	view := o.nodes.View()
	local, err := o.sup.Process(job)
	p := view.Process(job)
	switch {
	case p == nil: // The view of a standalone daemon lacks the job.
		return err == nil && !local.Info.Disabled && local.Info.PlannedRun().IsZero()
	case err != nil, p.Rules.Partition == rules.Quorum:
		return view.IsPaused(p)
	}
	return slices.Contains(view.PausedNodes(p), view.Self.Identifier)
}

func (o *operations) resumeJob(ctx context.Context, a rpc.Args) (any, error) {
	name := a.String(0)
	ns := process.ParseNamespec(a.String(0))
	if a.Bool(1) && o.nodes.View().Process(ns) != nil {
		return "schedule resumed", clusterjobs.ResumeEverywhere(ctx, o.sup, o.cluster, o.nodes.View().Process(ns))
	}
	info, err := o.sup.ResumeJob(ctx, carrier.Command(ctx), ns)
	return describeResumed(&info), faults.WithSubject(name, err)
}

// describeResumed returns the message that says a job's schedule was resumed without running the job.
func describeResumed(info *process.Info) string {
	text := "schedule resumed"
	if info.State.IsStopped() && info.State != process.Fatal && !info.NextRun.IsZero() {
		text += ", " + info.Description(time.Now(), time.Local)
	}
	if info.State == process.Stopped && info.LastRun.Failed {
		text += "; its last run was stopped, and is not repeated"
	}
	return text
}
