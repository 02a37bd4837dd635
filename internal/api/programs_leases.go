package api

import (
	"context"
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/api/clusterjobs"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// checkStop calls supvisors.CheckStop for the supervisor.* methods. It returns nil if the daemon is not in a
// cluster.
func (p *programs) checkStop(ns process.Namespec) error {
	if p.deps.Owners == nil {
		return nil
	}
	return supvisors.CheckStop(p.deps.Owners, p.deps.Cluster.View(), ns)
}

// stopRemoteRun follows the local stop of a job with the policy QUORUM: if the job is running on another node,
// it stops that run too. stopErr is the result of the local stop.
func (p *programs) stopRemoteRun(ctx context.Context, ns process.Namespec, wait bool, stopErr error) error {
	if p.deps.Owners == nil || stopErr != nil && !errors.Is(stopErr, process.ErrNotRunning) {
		return stopErr
	}
	view := p.deps.Cluster.View()
	isOther := func(identifier string) bool { return identifier != view.Self.Identifier }
	if len(clusterjobs.Leased(p.deps.Owners, view, ns)) == 0 || !slices.ContainsFunc(view.Process(ns).Running, isOther) {
		return stopErr
	}
	_, err := p.deps.Cluster.Ask(ctx, cluster.StopProcesses{Namespec: ns.String(), Wait: wait})
	if faults.HasReason(err, cluster.NotRunning) {
		return stopErr
	}
	return err
}
