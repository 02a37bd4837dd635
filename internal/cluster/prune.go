package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// pruner removes dangling references from a saved state.
type pruner struct {
	nodes   map[string]bool
	names   map[process.Namespec]bool // A key without a process name stands for an application.
	dropped []string
}

// Prune removes references to nodes, processes and applications that the saved state does not contain, and
// returns their names. The simulations check that Save leaves none. Restore prunes all the same, so that a reference
// which they have missed cannot fail an upgrade.
func (s *Saved) Prune() []string {
	p := pruner{nodes: map[string]bool{"": true}, names: map[process.Namespec]bool{}}
	for _, n := range s.Nodes {
		p.nodes[n.Identity.Identifier] = true
	}
	for _, app := range s.Applications {
		p.names[process.Namespec{Group: app.Name}] = true
		for _, proc := range app.Processes {
			for _, info := range proc.Infos {
				p.names[info.Namespec()] = true
			}
		}
	}
	s.Voters = retain(s.Voters, p.hasNode)
	s.Conciliated = retain(s.Conciliated, p.hasName)
	s.Lost = retain(s.Lost, func(l savedLoss) bool { return p.hasName(l.Namespec) })
	s.AfterStop = retain(s.AfterStop, func(r savedRestart) bool {
		return p.hasName(process.Namespec{Group: r.Application, Process: r.Process})
	})
	f := &s.Failures
	f.Stop = retain(f.Stop, p.hasApplication)
	f.Restart = retain(f.Restart, p.hasApplication)
	f.Processes = retain(f.Processes, p.hasName)
	f.Open = retain(f.Open, p.hasName)
	for _, q := range []*savedSequencer{&s.Starter, &s.Stopper} {
		q.Current = p.pruneJobs(q.Current)
		for seq, jobs := range q.Planned {
			q.Planned[seq] = p.pruneJobs(jobs)
		}
	}
	return p.dropped
}

func (p *pruner) pruneCommands(list []savedCommand) []savedCommand {
	list = retain(list, func(cmd savedCommand) bool { return p.hasName(cmd.Namespec) && p.hasNode(cmd.Node) })
	for i := range list {
		list[i].Failed = retain(list[i].Failed, p.hasRejectingNode)
	}
	return list
}

func (p *pruner) pruneJobs(jobs []savedJob) []savedJob {
	jobs = retain(jobs, func(j savedJob) bool { return p.hasApplication(j.Application) })
	for i := range jobs {
		j := &jobs[i]
		j.Current = p.pruneCommands(j.Current)
		j.Started = p.pruneCommands(j.Started)
		j.Among = retain(j.Among, p.hasNode)
		j.Refused = retain(j.Refused, p.hasRejectingNode)
		for seq, commands := range j.Planned {
			j.Planned[seq] = p.pruneCommands(commands)
		}
	}
	return jobs
}

func (p *pruner) checkKnown(known bool, name string) bool {
	if !known {
		p.dropped = append(p.dropped, name)
	}
	return known
}

func (p *pruner) hasNode(identifier string) bool {
	return p.checkKnown(p.nodes[identifier], identifier)
}
func (p *pruner) hasName(ns process.Namespec) bool             { return p.checkKnown(p.names[ns], ns.String()) }
func (p *pruner) hasApplication(name string) bool              { return p.hasName(process.Namespec{Group: name}) }
func (p *pruner) hasRejectingNode(refused savedRejection) bool { return p.hasNode(refused.Node) }

// retain filters list in place, keeping the elements for which f is true.
func retain[T any](list []T, f func(T) bool) []T {
	return slices.DeleteFunc(list, func(v T) bool { return !f(v) })
}
