package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// stopAndConfirm submits a request to stop a process or a group. It returns an error if a process may still be
// running on the other side of a network partition.
func (s *supvisors) stopAndConfirm(ctx context.Context, r cluster.Request, wanted process.Namespec) (any, error) {
	owners, view := s.deps.Owners, s.node.View()
	doubt := unconfirmedStop(owners, view, wanted)
	result, err := s.stopWithSchedules(ctx, r, wanted)
	if err == nil && doubt != nil {
		return nil, doubt
	}
	return result, err
}

// checkStop calls unconfirmedStop for the supervisor.* methods. It returns nil if the daemon is not in a
// cluster.
func (p *programs) checkStop(ns process.Namespec) error {
	if p.deps.Owners == nil {
		return nil
	}
	return unconfirmedStop(p.deps.Owners, p.deps.Cluster.View(), ns)
}

// unconfirmedStop returns a fault if this node has no majority and a selected process is still waiting for its
// lease. A stop would then only cancel the wait, while the process may be running on the other side of the
// network partition. The function must be called before the stop. owners may be nil.
func unconfirmedStop(owners Owners, view *cluster.View, wanted process.Namespec) error {
	app := view.Application(wanted.Group)
	if owners == nil || app == nil {
		return nil
	}
	reason := owners.NoMajority()
	isWaiting := func(at cluster.ProcessAt) bool { return at.Info.State == process.Starting && at.Info.WaitsForOthers }
	for _, p := range app.Processes {
		isWanted := wanted.WholeGroup() || p.Namespec == wanted
		if reason == "" || !isWanted || p.IsJob() || !slices.ContainsFunc(p.Infos, isWaiting) {
			continue
		}
		if owners.Ownership(p.Namespec).Leased {
			return rpc.NewFault(rpc.Failed, p.Namespec.String()+
				" is stopped only in this part of the cluster, because "+
				reason+". It may run in the other part: stop it on a node that has a majority")
		}
	}
	return nil
}
