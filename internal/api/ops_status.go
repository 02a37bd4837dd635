package api

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/listing"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

var managedStatusMember = rpc.Param{
	Name: "managed",
	Kind: rpc.Boolean,
	Doc:  "return the managed processes of all nodes instead, each once and without its usage, as this node knows them",
}

func (o *operations) statusMethod() rpc.Method {
	return o.withNodesOption(rpc.Method{
		Name:   "ops.status",
		Doc:    "Return the state and resource usage of processes.",
		Access: rpc.Read,
		Params: param.Options(namesMember, managedStatusMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "each process, by group and name", Type: []ops.ProcessStatus(nil)},
		Fn:     func(_ context.Context, a rpc.Args) (any, error) { return o.status(a) },
	},
		func(list []rpc.Map, _ rpc.Args) []rpc.Map { return list })
}

func (o *operations) status(a rpc.Args) ([]ops.ProcessStatus, error) {
	wantsManaged := param.Option[bool](a, managedStatusMember.Name)
	names, err := o.selectNames(a, func(name string) bool { return wantsManaged && o.inCluster(name) })
	if err != nil {
		return nil, err
	}
	if wantsManaged {
		return o.managedStatus(names), nil
	}
	now, all := time.Now(), []ops.ProcessStatus{}
	var standby listing.StandbyJobs
	if len(param.OptionTexts(a, namesMember.Name)) == 0 {
		standby = listing.LocalStandbyJobs(o.nodes.View())
	}
	var targets []stats.Target
	for _, p := range o.sup.Processes() {
		i := &p.Info
		if name := i.Namespec().String(); names.Has(name) && !standby.Hides(i.Namespec(), i.State) {
			s := ops.ProcessStatus{
				ProcessInfo: withCatchUp(newProcessInfo(i, now), o.catchUp),
				Node:        o.history.Node(),
				Restarts:    i.Restarts,
				Flapping:    i.Flapping(now),
				Protection:  sandbox.InForce(&p.Spec.Protection),
				Job:         p.Spec.Schedule != "",
			}
			if found := doctor.Process(i, now); len(found) > 0 {
				s.Problem = found[0].Problem
			}
			all = append(all, s)
			if i.PID > 0 {
				targets = append(targets, stats.Target{Namespec: name, PID: i.PID})
			}
		}
	}
	if len(targets) == 0 {
		return all, nil
	}
	uses, err := o.meter.Measure(targets)
	// The status is still useful without CPU and memory figures.
	if err != nil {
		return all, nil
	}
	for i := range all {
		use := uses[all[i].Namespec().String()]
		all[i].CPU = use.CPU
		all[i].Memory = use.Memory
	}
	return all, nil
}
