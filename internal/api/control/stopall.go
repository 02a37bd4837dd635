package control

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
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
	request.Go(func() { results, replicasErr = o.startUnlisted(ctx, routes) })
	err := o.actOnRoutes(ctx, a, routes)
	request.Wait()
	return cmp.Or(o.reportReplicas(startAction, []string{"all"}, results, replicasErr), err)
}

// startUnlisted starts the replicas that "stop all" on the node of the operation has stopped, unless the routes or
// o.replicas cover them. For a job, it only resumes the schedule. It reports nothing.
func (o *operation) startUnlisted(ctx context.Context, routes []route) ([]replicaResult, error) {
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
	unlisted := programs.Matching(func(r Replica) bool { return r.IsStoppedByAll && !isCovered[r.Namespec()] })
	return o.actOnReplicas(ctx, startAction, o.node, []string{"all"}, unlisted)
}

// resumeUnlistedJobs resumes the schedules of the unlisted jobs that "stop all" has paused. It is the last step of a
// rolling restart of all processes, which never starts a stopped service.
func (o *operation) resumeUnlistedJobs(ctx context.Context) error {
	jobs := o.replicas.Matching(func(r Replica) bool { return r.IsStoppedByAll && r.Program.IsJob && !r.IsLocal() })
	results, err := o.actOnReplicas(ctx, startAction, o.node, []string{"all"}, jobs)
	return o.reportReplicas(startAction, []string{"all"}, results, err)
}

// adviseOnLastingStops tells the user which jobs and replicas "stop all" has stopped. Unlike other programs, they stay
// stopped when the daemon restarts. It ignores errors, because the stop has already succeeded.
func (o *operation) adviseOnLastingStops(ctx context.Context) {
	var jobs []struct {
		ProcessName
		IsStoppedByAll bool `xmlrpc:"stopped_by_all"`
	}
	_ = o.call(ctx, "ops.getJobs", &jobs)
	programs, _ := FetchPrograms(ctx, o.runner.Call, o.node, nil)
	var names []string
	for _, job := range jobs {
		if job.IsStoppedByAll {
			names = append(names, job.Namespec())
		}
	}
	for _, r := range programs.Matching(func(r Replica) bool { return r.IsStoppedByAll }) {
		names = append(names, r.Namespec())
	}
	if len(names) > 0 {
		slices.Sort(names)
		o.advisef("these jobs and replicas stay stopped even after a reboot, until you start them or run start all "+
			"on this node: %s", strings.Join(slices.Compact(names), ", "))
	}
}
