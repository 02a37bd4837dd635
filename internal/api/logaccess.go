package api

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/catalog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/internal/supervisor/output"
	"github.com/supvisors/supvisors/rpc"
)

// LogAccess decides what a caller may read of the logs of this node's processes. A caller who is limited to some
// programs gets no output of other programs, even from a file that these programs share.
type LogAccess struct {
	Supervisor *supervisor.Supervisor
	Catalog    *catalog.Catalog
	// Marks is nil if the authors of lines are unknown.
	Marks *logfile.TimeIndex
}

func (d Deps) logAccess() LogAccess {
	return LogAccess{Supervisor: d.Supervisor, Catalog: d.Catalog, Marks: d.Marks}
}

// logs returns the logs of the processes and former replicas that a caller may access, ready for reading.
func (a LogAccess) logs(client caller.Caller) *output.Logs {
	a.Supervisor.CollectOutput()
	logs := &output.Logs{Marks: a.Marks}
	processes := a.Supervisor.Processes()
	for _, p := range processes {
		logs.Sources = append(logs.Sources, output.SourcesOf(&p.Info, p.Spec)...)
	}
	logs.Sources = a.Catalog.AppendFormer(logs.Sources)
	if client.Programs == "" {
		return logs
	}
	isOther := func(name string) bool { return !client.MayAccess(name) }
	logs.Sources = slices.DeleteFunc(logs.Sources, func(s output.Source) bool { return isOther(s.Name) })
	logs.Scope = &output.Scope{FormerNames: slices.DeleteFunc(a.Catalog.Names(), isOther)}
	for _, p := range processes {
		if isOther(p.Info.Namespec().String()) {
			others := &logs.Scope.OtherPaths
			*others = append(*others, p.Info.StdoutLog, p.Info.StderrLog)
			*others = append(*others, slices.Concat(p.Spec.Stdout.Files(), p.Spec.Stderr.Files())...)
		}
	}
	return logs
}

// AuthorizeRawRead returns a FORBIDDEN fault if the log of a process may hold output that the caller in ctx must not
// see. Call it before the bytes of a log are read, followed, searched or downloaded. It leaves an unknown process or a
// missing file for the reading code to report.
func (a LogAccess) AuthorizeRawRead(ctx context.Context, ns process.Namespec, c event.Channel) error {
	client := caller.From(ctx)
	if client.Programs == "" {
		return nil
	}
	path, err := a.Supervisor.LogPath(ns, c)
	if err == nil && a.logs(client).IsMixed(path) {
		return rpc.NewFault(rpc.Forbidden, "this log file also holds the output of a program to which this user has no "+
			"access; supervisorctl logs "+shellword.Quote(ns.String())+" shows the lines of this process")
	}
	return nil
}
