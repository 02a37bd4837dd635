package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// pruner removes dangling references from a saved state.
type pruner struct {
	nodes map[string]bool
	names map[process.Namespec]bool // A key without a process name stands for an application.
	taken []string
}

// Prune removes references to nodes, processes and applications that the saved state does not contain, and
// returns their names. Only earlier releases leave such references.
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
	s.Voters = keep(s.Voters, p.node)
	s.Conciliated = keep(s.Conciliated, p.name)
	s.Lost = keep(s.Lost, func(l savedLoss) bool { return p.name(l.Namespec) })
	s.AfterStop = keep(s.AfterStop, func(r savedRestart) bool {
		return p.name(process.Namespec{Group: r.Application, Process: r.Process})
	})
	f := &s.Failures
	f.Stop = keep(f.Stop, p.application)
	f.Restart = keep(f.Restart, p.application)
	f.Processes = keep(f.Processes, p.name)
	f.Open = keep(f.Open, p.name)
	for _, q := range []*savedSequencer{&s.Starter, &s.Stopper} {
		q.Current = p.jobs(q.Current)
		for seq, jobs := range q.Planned {
			q.Planned[seq] = p.jobs(jobs)
		}
	}
	return p.taken
}

func (p *pruner) commands(list []savedCommand) []savedCommand {
	list = keep(list, func(cmd savedCommand) bool { return p.name(cmd.Namespec) && p.node(cmd.Node) })
	for i := range list {
		list[i].Failed = keep(list[i].Failed, p.refusal)
	}
	return list
}

func (p *pruner) jobs(jobs []savedJob) []savedJob {
	jobs = keep(jobs, func(j savedJob) bool { return p.application(j.Application) })
	for i := range jobs {
		j := &jobs[i]
		j.Current = p.commands(j.Current)
		j.Started = p.commands(j.Started)
		j.Among = keep(j.Among, p.node)
		j.Refused = keep(j.Refused, p.refusal)
		for seq, commands := range j.Planned {
			j.Planned[seq] = p.commands(commands)
		}
	}
	return jobs
}

func (p *pruner) note(known bool, name string) bool {
	if !known {
		p.taken = append(p.taken, name)
	}
	return known
}

func (p *pruner) node(identifier string) bool       { return p.note(p.nodes[identifier], identifier) }
func (p *pruner) name(ns process.Namespec) bool     { return p.note(p.names[ns], ns.String()) }
func (p *pruner) application(name string) bool      { return p.name(process.Namespec{Group: name}) }
func (p *pruner) refusal(refused savedRefusal) bool { return p.node(refused.Node) }

// retain filters list in place, keeping the elements for which f is true.
func keep[T any](list []T, f func(T) bool) []T {
	return slices.DeleteFunc(list, func(v T) bool { return !f(v) })
}
