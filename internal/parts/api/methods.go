// Package api serves the methods of the node.
package api

import (
	"context"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/edit"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/discovery"
	"github.com/supvisors/supvisors/internal/heartbeat/health"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/rpc"
)

// Part has the table of all methods, and the interfaces that every daemon has.
type Part struct {
	base.Idle
	base *base.Base
}

// Open implements Part.
func (m *Part) Open(b *base.Base) (err error) {
	m.base = b
	watched := health.Daemon{Supervisor: b.Supervisor, Manager: b.Manager, State: b.State, Begun: time.Now()}
	d := &b.Service
	d.Supervisor = b.Supervisor
	d.History = b.History
	d.Crashes = b.Crashes
	d.Marks = b.Marks
	d.Tokens = b.Gate.Tokens
	d.Running = b.Config
	d.Log = b.Log
	d.SupervisorVersion = base.SupervisorVersion
	d.PID = os.Getpid()
	d.Examine = m.examine
	d.CheckRestart = b.CheckRestart
	b.FindErrors = m.findErrors
	d.ReadConfig = func(file string) (*config.Config, error) {
		if file == "" {
			file = b.Path
		}
		return b.Read(file, config.LoadPartly)
	}
	d.Editor = edit.New(edit.Config{
		Supervisor: b.Supervisor,
		Flags:      b.Flags,
		Locked:     m.editingLocked,
		WriteFile:  disk.Write,
		SyncDir:    disk.SyncDir,
	})
	var others discovery.Cluster
	if c := b.Cluster; c != nil {
		watched.Cluster = driver{c.Node}
		watched.Collector = c.Collector
		watched.Statistics = c.Statistics
		d.Cluster = c.Node
		d.Options = c.Options
		d.Level = &c.Log.Level
		d.Statistics = c.Statistics
		d.Disabilities = b.Disabled
		others = c.Node
		d.TailfLimit = b.Config.Supvisors.TailfLimit
		d.ReloadRules = c.Rules.Reload
		d.RulesProblems = c.Rules.Problems
	}
	d.Directory = discovery.New(b.NodeName(), b.Supervisor.Processes, others)
	b.OnChange(d.Directory.Heard)
	b.Loops = watched.Loops
	b.AddHealth(watched.Checks)
	b.Table, err = api.Table(*d)
	if err != nil {
		return err
	}
	b.Table.Done = m.called
	callsAfterStart(b.Table, b.AwaitStart)
	b.Handle(rpc.Path+"*", base.XMLRPC|base.Judges, &rpc.Handler{Table: b.Table, Observe: b.Observe("xmlrpc")})
	logs := api.Logs(b.Table, *d)
	b.Handle(api.LogsPath, base.REST|base.Judges, logs)
	if b.Cluster != nil {
		b.Handle(api.PeerLogsPath, base.Peer, logs)
	}
	b.Handle(backupPath, base.REST|base.Verified, http.HandlerFunc(m.serveBackup))
	b.Handle("/logtail*", base.Login|base.Judges, api.LogTail(*d))
	b.Handle("/mainlogtail*", base.Login|base.Judges, api.MainLogTail(*d))
	return nil
}

// driver is the loop of the cluster, which keeps its own time.
type driver struct{ *node.Node }

// Turned implements health.Loop.
func (d driver) Turned() time.Time { return d.Ticked() }

// naming are the parameters that say what a method acts on.
var naming = []string{"name", "namespec", "application_name", "program_name", "identifier"}

// called puts a call that acts, or that was refused, into the history.
func (m *Part) called(ctx context.Context, of *rpc.Method, args rpc.Args, err error) {
	r := history.Record{Kind: history.Command, Method: of.Name, Result: "ok"}
	if err != nil {
		fault := api.RedactedFault(err)
		r.Result = fault.Text
		if fault.Code == rpc.Forbidden {
			r.Kind = history.Refused
			r.Alarm = config.NotifyRefused
		}
	}
	if (of.Access == rpc.Read || of.Looks) && r.Kind != history.Refused {
		return
	}
	for _, name := range naming {
		for i := range of.Params {
			if i >= len(args) {
				break
			}
			if text, ok := args[i].(string); ok && r.Name == "" && of.Params[i].Name == name {
				r.Name = text
				if name == "name" || name == "namespec" {
					r.Name = process.ParseNamespec(text).String() // as status shows it
				}
			}
		}
	}
	m.base.Did(ctx, r, of, args)
}

// ofDaemon are the methods that tell of the daemon alone: they wait for nobody.
var ofDaemon = []string{"supervisor.getState", "supervisor.getPID", "supervisor.getIdentification",
	"supervisor.getAPIVersion", "supervisor.getVersion",
	"supervisor.getSupervisorVersion"}

// callsAfterStart is awaitStart for the methods of XML-RPC, as one request may have several.
func callsAfterStart(t *rpc.Table, await func(context.Context)) {
	guard := t.Guard
	t.Guard = func(ctx context.Context, m *rpc.Method) error {
		if !strings.HasPrefix(m.Name, "system.") && !slices.Contains(ofDaemon, m.Name) {
			await(ctx)
		}
		return guard(ctx, m)
	}
}
