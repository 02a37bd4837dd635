package control

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// "stop all" can stop replicas that are missing from the node's process list, which this file calls unlisted. It pauses
// a job with one replica even if another node holds that replica, and a node may not get its stopped replicas back
// after a reboot. supervisor.startAllProcesses starts the unlisted replicas itself. This file starts them when "start
// all" or "restart all" makes a separate call for each process.

// startAllByRoutes starts the processes of the routes, and the unlisted replicas that "stop all" has stopped.
func (o *operation) startAllByRoutes(ctx context.Context, a action, routes []route) error {
	var results []replicaResult
	var replicasErr error
	// Both kinds start side by side, because either may wait for the other.
	var request sync.WaitGroup
	request.Go(func() { results, replicasErr = o.startUnlisted(ctx, a, routes) })
	err := o.actOnRoutes(ctx, a, routes)
	request.Wait()
	return cmp.Or(o.reportReplicas(startAction, []string{"all"}, results, replicasErr), err)
}

// startUnlisted starts the replicas that "stop all" on the node of the operation has stopped, unless the routes or
// o.replicas cover them. For a job, it only resumes the schedule. It reports nothing.
func (o *operation) startUnlisted(ctx context.Context, a action, routes []route) ([]replicaResult, error) {
	// The replicas are read again, because the first half of a restart may have paused a job.
	programs, err := FetchPrograms(ctx, o.runner.Call, o.node, nil)
	if err != nil {
		return nil, err
	}
	isCovered := map[string]bool{}
	for _, r := range routes {
		isCovered[r.name] = true
	}
	listed, _ := o.replicas.Find("all")
	for _, r := range listed {
		isCovered[r.Namespec()] = true
	}
	unlisted := programs.Matching(func(r Replica) bool {
		// The first half of a restart reports such a job as stopped, although it does not pause it.
		seemsPaused := a.followsStop && r.Program.IsJob && !r.Program.IsOnAllNodes && !r.IsStoppedByUser &&
			slices.Contains(r.Program.Nodes, r.Program.Server)
		return (r.IsStoppedByAll || seemsPaused) && !isCovered[r.Namespec()] && !r.isTask() &&
			!slices.Contains(o.stoppedMeanwhile, r.Namespec())
	})
	return o.actOnReplicas(ctx, startAction, o.node, []string{"all"}, unlisted)
}

// skipReplicasStoppedMeanwhile keeps the second half of "restart all" from undoing a later stop of a replica. The
// scheduler would take that half for a new command.
func (o *operation) skipReplicasStoppedMeanwhile(ctx context.Context) {
	if len(o.replicas) == 0 {
		return
	}
	isCovered := func(r Replica) bool { return r.IsLocal() || !r.Program.IsOnAllNodes }
	wasWanted := o.replicas.Matching(func(r Replica) bool { return isCovered(r) && !r.IsStoppedByUser })
	// After an error, the start meets the same error and reports it.
	programs, _ := FetchPrograms(ctx, o.runner.Call, o.node, nil)
	for _, r := range programs.Matching(func(r Replica) bool { return isCovered(r) && r.IsStoppedByUser }) {
		name := r.Namespec()
		i := slices.IndexFunc(wasWanted, func(before Replica) bool { return before.Namespec() == name })
		// On another node, the first half is an ordinary "stop all", which pauses the unlisted jobs itself.
		if i < 0 || o.node != "" && r.IsStoppedByAll && !wasWanted[i].IsLocal() {
			continue
		}
		isOwnStop := slices.ContainsFunc(o.stoppedEarly, func(t stopTarget) bool { return t.name == name })
		if isOwnStop && !r.IsStoppedByAll {
			continue
		}
		o.stoppedMeanwhile = append(o.stoppedMeanwhile, name)
		if wasWanted[i].IsLocal() {
			text := ops.WithHint(rpc.NewFault(rpc.AbnormalTermination, name).Text,
				"another request stopped the process during the restart")
			o.report(startAction, name, rpc.AbnormalTermination, text)
		}
	}
}

// resumeUnlistedJobs resumes the schedules of the unlisted jobs that "stop all" has paused. It is the last step of a
// rolling restart of all processes, which never starts a stopped service.
func (o *operation) resumeUnlistedJobs(ctx context.Context) error {
	jobs := o.replicas.Matching(func(r Replica) bool { return r.IsStoppedByAll && r.Program.IsJob && !r.IsLocal() })
	results, err := o.actOnReplicas(ctx, startAction, o.node, []string{"all"}, jobs)
	return o.reportReplicas(startAction, []string{"all"}, results, err)
}
