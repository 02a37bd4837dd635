package dashboard

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func isReplica(v *cluster.View, name string) bool {
	p := v.Process(process.ParseNamespec(name))
	return p != nil && p.IsReplica
}

// addReplicaStarts adds the start of a replica to f. No starting strategy applies. A replica that is among the stops of
// the same action restarts on its node. For any other, the cluster predicts the nodes.
func (d *Dashboard) addReplicaStarts(ctx context.Context, f *Forecast, name string, stops []Place) {
	restarts := slices.DeleteFunc(slices.Clone(stops), func(p Place) bool { return p.Process != name })
	if len(restarts) > 0 {
		f.Starts = append(f.Starts, restarts...)
		return
	}
	value, err := d.cfg.Node.Ask(ctx, cluster.TestStartProcess{Namespec: name})
	if err != nil { // The node is unknown. If the start is refused too, its result says why.
		f.Starts = append(f.Starts, Place{Process: name})
		return
	}
	for _, p := range value.([]cluster.Prediction) {
		if len(p.Identifiers) == 0 {
			f.Leaves = append(f.Leaves, Place{Process: p.Namespec.String(), Why: p.Reason})
		}
		for _, node := range p.Identifiers {
			f.Starts = append(f.Starts, Place{Process: p.Namespec.String(), Node: node})
		}
	}
}

// startWithReplicas starts the processes in the Forecast of an application. It starts replicated programs as a whole,
// because the stop of an application also holds for pending replicas and for those that are added later.
func (d *Dashboard) startWithReplicas(ctx context.Context, r task) error {
	v := d.current()
	var programs []Place
	for _, p := range v.ProgramsOf(r.Target) {
		if !p.Options.IsJob && !p.IsSkippedTask() {
			programs = append(programs, Place{Process: p.Name.String()})
		}
	}
	// Both kinds of processes start side by side, because either may depend on the other.
	var starting sync.WaitGroup
	var failures []error
	starting.Go(func() {
		failures = runConcurrently(programs, func(p Place) error {
			err := d.callChecked(ctx, "", "supvisors.start_process", d.strategy(r.JobRequest), p.Process, "", true)
			if err != nil && rpc.AsFault(err).Code == rpc.AlreadyStarted {
				return nil
			}
			return err
		})
	})
	others := slices.DeleteFunc(slices.Clone(r.Starts), func(p Place) bool {
		program, _ := v.FindReplicas(process.ParseNamespec(p.Process))
		return program != nil && !program.Options.IsJob
	})
	err := d.startPlaces(ctx, r, others)
	starting.Wait()
	return errors.Join(append(failures, err)...)
}

// startOnNode starts a process on one node, even if its program has replicas=all.
func (d *Dashboard) startOnNode(ctx context.Context, node, name string) error {
	// Only startProcess runs a job at once.
	if p := d.findRemoteCopy(node, name); p != nil && !p.Options.IsJob {
		return d.callForMany(ctx, node, "ops.start_replicas", heldReplicaOptions(name))
	}
	return d.callChecked(forHeldReplicas(ctx), node, "supervisor.startProcess", name, true)
}

// stopOnNode stops a process on one node, even if its program has replicas=all.
func (d *Dashboard) stopOnNode(ctx context.Context, node, name string) error {
	if d.findRemoteCopy(node, name) != nil {
		return d.callForMany(ctx, node, "ops.stop_replicas", heldReplicaOptions(name))
	}
	return d.callChecked(forHeldReplicas(ctx), node, "supervisor.stopProcess", name, true)
}

// forHeldReplicas returns the context for calls that concern only the replicas of this node.
func forHeldReplicas(ctx context.Context) context.Context {
	return carrier.With(ctx, carrier.Command(ctx).ForHeldReplicas())
}

// findRemoteCopy returns the program of a process if it has replicas=all and node is a peer, and nil otherwise. The
// values of a context do not reach a peer, so Supervisor's methods would act on all nodes.
func (d *Dashboard) findRemoteCopy(node, name string) *cluster.ProgramView {
	v := d.current()
	p, _ := v.FindReplicas(process.ParseNamespec(name))
	if p == nil || !p.Options.IsOnAllNodes || node == "" || node == v.Self.Identifier {
		return nil
	}
	return p
}

func heldReplicaOptions(name string) rpc.Map {
	return rpc.Map{{Name: "names", Value: []string{name}}, {Name: "here", Value: true}}
}
