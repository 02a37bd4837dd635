package api

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// ProcessStatus is one process in the answer of ops.status: the members of getProcessInfo and more.
type ProcessStatus struct {
	ProcessInfo
	Node       string   `xmlrpc:"node"`
	CPU        float64  `xmlrpc:"cpu"`      // percent of one processor
	Memory     float64  `xmlrpc:"memory"`   // bytes; an int ends at 2 GB in XML-RPC
	Restarts   int      `xmlrpc:"restarts"` // automatic restarts since the last requested start
	Flapping   bool     `xmlrpc:"flapping"`
	Problem    string   `xmlrpc:"problem"`    // what is wrong with it, "" for nothing
	Protection []string `xmlrpc:"protection"` // the options in force that limit what it may touch
	Job        bool     `xmlrpc:"job"`        // whether it has a schedule
}

func (o *operations) statusMethod() rpc.Method {
	return o.merged(rpc.Method{
		Name:   "ops.status",
		Doc:    "Tell how processes are, and what they take.",
		Access: rpc.Read,
		Params: optionsParam(namesMember),
		Result: rpc.Result{Kind: rpc.Array, Doc: "each process, by group and name", Type: []ProcessStatus(nil)},
		Fn:     func(_ context.Context, a rpc.Args) (any, error) { return o.status(a) },
	},
		func(list []rpc.Map, _ rpc.Args) []rpc.Map { return list })
}

func (o *operations) status(a rpc.Args) ([]ProcessStatus, error) {
	names, err := o.namesOf(a, func(string) bool { return false })
	if err != nil {
		return nil, err
	}
	now, all := time.Now(), []ProcessStatus{}
	var targets []stats.Target
	for _, p := range o.sup.Processes() {
		i := &p.Info
		if name := i.Namespec().String(); names.Has(name) {
			s := ProcessStatus{
				ProcessInfo: newProcessInfo(i, now).withCatchUp(o.catchUp),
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
	if err != nil { // the rest is worth showing
		return all, nil
	}
	for i := range all {
		use := uses[process.Namespec{Group: all[i].Group, Process: all[i].Name}.String()]
		all[i].CPU = use.CPU
		all[i].Memory = use.Memory
	}
	return all, nil
}
