package cluster

import (
	"cmp"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// This file presents the records of managed processes and the settings of replicas as an intent.Book.

func (r Record) version() intent.Version { return intent.Version{Clock: r.Clock, Writer: r.Node} }

// Book returns what users have asked of a process, or of the replicas of a program. The nodes themselves keep the stops
// of other processes, so the records of those follow from the states that running nodes report.
func (v *View) Book(name process.Namespec) (book intent.Book) {
	if program, _ := v.FindReplicas(name); program != nil {
		for _, r := range program.Replicas {
			if name == program.Name || name == r.Name {
				book = append(book, v.replicaRecords(program, r)...)
			}
		}
		return book
	}
	p := v.Process(name)
	switch {
	case p == nil, p.IsReplica:
		return nil
	case p.StoppedByUser, v.Application(name.Group).Rules.Managed && !p.IsJob():
		// The version changes only with a command for every copy, and not when a node sees a process stop.
		return intent.Book{{Name: name, Want: stopIf(p.StoppedByUser), Version: intent.Version{Clock: p.lastStop}}}
	}
	for _, at := range p.Infos {
		if n := v.Instance(at.Identifier); n != nil && !at.Info.Disabled {
			isStopped := at.Info.Job && at.Info.NextRun == 0 || !at.Info.Job && at.Info.isUserStop()
			want := stopIf(isStopped && n.State == InstanceRunning)
			book = append(book, intent.Record{Name: name, Node: cmp.Or(n.Nick, n.Identifier), Want: want})
		}
	}
	return book
}

func stopIf(isStopped bool) intent.Want {
	if isStopped {
		return intent.Stop
	}
	return intent.NoWish
}

// replicaRecords returns the record of the place of a replica, and that of its last request.
func (v *View) replicaRecords(program *ProgramView, r ReplicaView) []intent.Record {
	place, suffix := intent.Record{Name: r.Name}, indexSuffix(r.Index)
	if nick := cmp.Or(r.Nick, r.Destination); nick != "" && !isNumbered(program.Options) {
		place.Node, suffix = nick, nickSuffix(nick)
	}
	request := lastRequestIn(v.Settings, program.Name, suffix)
	record := intent.Record{Name: r.Name, Node: place.Node, Version: request.Version(), IsStopOfAllHere: r.IsStoppedByAll}
	switch request.Value {
	case settings.Started:
		record.Want = intent.Run
	case settings.Stopped:
		record.Want = intent.Stop
	}
	if request.Key == runKey(program.Name, "") {
		record.Node = ""
	}
	if r.stoppedByAllOn != "" {
		record.Via = intent.ByAll
	}
	return []intent.Record{place, record}
}
