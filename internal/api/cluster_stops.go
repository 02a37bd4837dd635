package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// stopAndConfirm carries out a request to stop a process or a group. It fails if one may still run in another part of
// the cluster.
func (s *supvisors) stopAndConfirm(ctx context.Context, r cluster.Request, wanted process.Namespec) (any, error) {
	owners, view := s.deps.Owners, s.node.View()
	doubt := unconfirmedStop(owners, view, wanted)
	result, err := s.stopWithJobs(ctx, r, clusterJobs(owners, view, wanted))
	if err == nil && doubt != nil {
		return nil, doubt
	}
	return result, err
}

// doubtAboutStop is unconfirmedStop for the methods of Supervisor, which also serve daemons without a cluster.
func (p *programs) doubtAboutStop(ns process.Namespec) error {
	if p.deps.Owners == nil {
		return nil
	}
	return unconfirmedStop(p.deps.Owners, p.deps.Cluster.View(), ns)
}

// unconfirmedStop returns a fault if a stop would only end a wait for the lease in a part without a majority. The
// process may then run in the other part. The call must precede the stop. Owners may be nil.
func unconfirmedStop(owners Owners, view *cluster.View, wanted process.Namespec) error {
	app := view.Application(wanted.Group)
	if owners == nil || app == nil {
		return nil
	}
	why := owners.NoMajority()
	isWaiting := func(at cluster.ProcessAt) bool { return at.Info.State == process.Starting && at.Info.Needy }
	for _, p := range app.Processes {
		isWanted := wanted.WholeGroup() || p.Namespec == wanted
		if why == "" || !isWanted || p.IsJob() || !slices.ContainsFunc(p.Infos, isWaiting) {
			continue
		}
		if owners.Ownership(p.Namespec).Leased {
			return rpc.NewFault(rpc.Failed, p.Namespec.String()+
				" is stopped only in this part of the cluster, because "+
				why+". It may run in the other part: stop it on a node that has a majority")
		}
	}
	return nil
}
