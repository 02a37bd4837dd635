package balena

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// Placed implements device.Placer.
func (d *Device) Placed(app, service string) (on []string, managed bool) {
	_, view, err := d.application(app)
	managed = view.Rules.Managed
	for _, p := range view.Processes {
		if p.Namespec.Process == service && d.isSingleJob(p) {
			managed = true
		}
		if service == "" || p.Namespec.Process == service {
			on = append(on, p.Running...)
		}
	}
	slices.Sort(on)
	return slices.Compact(on), err == nil && managed
}

// isSingleJob reports whether a process is a job that exists on several nodes, but must run on only one of them.
func (d *Device) isSingleJob(p *cluster.ProcessView) bool {
	program, _ := d.cluster.View().FindReplicas(p.Namespec)
	return program != nil && program.Options.IsJob && !program.Options.IsOnAllNodes
}

// Place implements device.Placer. The processes of a whole application start in the order of its rules, without those
// that the rules keep for users.
func (d *Device) Place(ctx context.Context, app, service string) error {
	name, view, err := d.application(app)
	if err != nil {
		return err
	}
	if p := view.Process(service); p != nil && d.isSingleJob(p) {
		return d.StartService(ctx, app, service) // A request to the cluster would only resume the schedule.
	}
	skipsTasks := service == ""
	candidates := slices.DeleteFunc(slices.Clone(view.Processes), func(p *cluster.ProcessView) bool {
		return skipsTasks && d.cluster.View().SkipsTask(p.Namespec)
	})
	isOrdered := service == "" && view.Rules.Managed && d.cluster.View().OrdersStartOf(name)
	request := cluster.RunSequence{
		Mode:        cluster.SequenceComplete,
		Application: name,
		Strategy:    view.Rules.StartingStrategy,
		Wait:        true,
	}
	var stopped []string
	for _, p := range candidates {
		switch {
		case len(p.Running) > 0, service != "" && p.Namespec.Process != service:
		case service == "" && view.KeepsForUsers(p) && !p.HasAutostart():
		case isOrdered && p.FollowsSequence():
			request.Targets = append(request.Targets, cluster.SequenceTarget{Process: p.Namespec.Process})
		case isOrdered && !p.IsReplica: // A job runs only if the client names it.
		default:
			stopped = append(stopped, p.Namespec.String())
		}
	}
	if len(stopped) == len(candidates) {
		stopped = []string{process.Namespec{Group: name}.String()}
	}
	failed := make([]error, len(stopped))
	var all sync.WaitGroup
	for i, namespec := range stopped {
		all.Go(func() {
			_, failed[i] = d.cluster.Ask(ctx, cluster.StartProcesses{
				Namespec:   namespec,
				Strategy:   view.Rules.StartingStrategy,
				Wait:       true,
				SkipsTasks: skipsTasks,
			})
		})
	}
	if len(request.Targets) > 0 {
		err = cluster.SequenceError(d.cluster.Ask(ctx, request))
	}
	all.Wait()
	return errors.Join(append(failed, err)...)
}
