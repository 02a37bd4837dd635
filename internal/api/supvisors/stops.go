package supvisors

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// stopAndConfirm submits a request to stop a process or a group. It returns an error if a process may still be
// running on the other side of a network partition.
func (s *service) stopAndConfirm(ctx context.Context, r cluster.Request, wanted process.Namespec) (any, error) {
	owners, view := s.deps.Owners, s.node.View()
	doubt := CheckStop(owners, view, wanted)
	result, err := s.stopWithSchedules(ctx, r, wanted)
	if err == nil && doubt != nil {
		return nil, doubt
	}
	return result, err
}

// CheckStop returns a fault if this node has no majority and a selected process is still waiting for its
// lease. A stop would then only cancel the wait, while the process may be running on the other side of the
// network partition. The function must be called before the stop. owners may be nil.
func CheckStop(owners Owners, view *cluster.View, wanted process.Namespec) error {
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

// RejectWithoutMajority returns a fault if the request would start a process that needs a lease while this node
// cannot reach a majority of the voting nodes.
func RejectWithoutMajority(owners Owners, view *cluster.View, r cluster.Request) error {
	if owners == nil || owners.NoMajority() == "" {
		return nil
	}
	var wanted process.Namespec
	switch r := r.(type) {
	case cluster.StartApplication:
		wanted.Group = r.Name
	case cluster.RestartApplication:
		wanted.Group = r.Name
	case cluster.StartProcesses:
		wanted = process.ParseNamespec(r.Namespec)
	case cluster.RestartProcesses:
		wanted = process.ParseNamespec(r.Namespec)
	}
	if app := view.Application(wanted.Group); app != nil {
		for _, p := range app.Processes {
			if (wanted.WholeGroup() || p.Namespec == wanted) && owners.Ownership(p.Namespec).Leased {
				return rpc.NewFault(rpc.Failed, p.Namespec.String()+": "+owners.NoMajority())
			}
		}
	}
	return nil
}
