package horizon

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/trust"
	"github.com/supvisors/supvisors/internal/frontend/edge/horizon/agreement"
	"github.com/supvisors/supvisors/internal/frontend/edge/keypolicy"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rest/agent"
)

const (
	// historyQueue and viewQueue are the buffer sizes for the events and cluster views that the agreement
	// history consumes.
	historyQueue = 1024
	viewQueue    = 1024
)

// Part serves the agent API where a listener asks for it, and keeps the event log and the history of agreements.
type Part struct {
	agent *Agent
	// log is the event log. It is nil if no listener serves the API.
	log     *eventlog.Log
	history *agreement.History
	trust   *trust.Store
	start   Start
	// worker reports the status of the history's goroutine.
	worker *heartbeat.Worker
	events *event.Subscription
	// watch is nil on a standalone node.
	watch *node.Watch

	deps *Deps
	// isOpened is true once Open has been called.
	isOpened bool
}

// loadRegistration opens the event log, and returns how the node joins its cluster according to the last registration
// that a client has made.
func (p *Part) loadRegistration(deps *Deps) (j clusternode.Joining, err error) {
	if deps.PreviousVersion == "" { // An upgrade in place does not change the membership.
		if err := finishJoin(deps.State, deps.Config.Agent); err != nil {
			deps.Log.Error("cannot register the node after its join", "error", err)
		}
	}
	if deps.Config.Agent == nil {
		return j, nil
	}
	p.worker = deps.Workers.Add("AgreementLedger")
	p.trust, err = trust.Open(deps.State.Path("trust"))
	if err != nil {
		deps.Log.Error("cannot open the trust store, so no signature is trusted: " + base.OneLine(err.Error()))
	}
	if deps.Config.RequiresSignedConfig() || deps.Config.RequiresSignedRules() {
		watchExpiry(deps.Hooks, p.trust)
	}
	p.start, err = Initial(deps.State, *deps.Config.Agent)
	if err != nil {
		deps.Log.Error("cannot read the saved registration, so the node starts from the options in [agent]: " +
			base.OneLine(err.Error()))
		p.start, err = Initial(emptyFolder{Folder: deps.State}, *deps.Config.Agent)
	}
	if err != nil {
		return j, err
	}
	p.log = eventlog.Open(deps.State.Path("events.jsonl"), eventlog.Limits{}, deps.Log.Logger)
	deps.OnNote(p.handleNote)
	return clusternode.Joining{
		Availability: p.start.Availability,
		Since:        p.start.Updated,
		Secret:       p.start.Secret,
		Peers:        p.start.Join,
		Stereotypes:  p.start.Stereotypes,
	}, nil
}

// emptyFolder is a Folder in which Load finds no file.
type emptyFolder struct{ Folder }

func (emptyFolder) Load(string, any) error { return fs.ErrNotExist }

// Open implements base.Part.
func (p *Part) Open() (err error) {
	p.isOpened = true
	deps := p.deps
	if p.log == nil {
		return nil
	}
	l := agreement.Config{
		Path:        deps.State.Path("ledger.jsonl"),
		Log:         p.log,
		Supervisor:  deps.Supervisor,
		Node:        func() eventlog.Node { return p.agent.Source() },
		Application: func(group string) agent.Application { return p.agent.Application(group) },
		Definition:  func(group string) string { return p.agent.Definition(group) },
		Environment: environmentOf,
		All:         deps.Config.Agent.AllAgreements,
		Logger:      deps.Log.Logger,
		ContainerID: deps.ContainerID,
	}
	if c := deps.Cluster; c != nil {
		l.Cluster = c.Node
		l.Exchange = c.MasterURL
	}
	p.history = agreement.Open(l)
	deps.OnOrder(p.history.Ordered)
	p.agent, err = New(p.config(deps))
	if err != nil {
		return err
	}
	deps.AddEnvironment(func(ns process.Namespec) []string { return p.agent.Environment(ns.Group) })
	deps.OverrideSyslogName(p.agent.SyslogName)
	deps.HandleAPI("agent", func(at *base.Listener) (http.Handler, error) {
		o := deps.Config.Agent
		return agent.New(agent.Config{
			Agent:        p.agent,
			Organization: o.Organization,
			InputNames:   o.InputNames,
			NodeGone404:  o.NodeGone404,
			Door:         keypolicy.For(at),
			Log:          deps.Log.Logger,
		})
	}, agent.Roots())
	p.events = deps.Bus.Subscribe(historyQueue, agreement.Events()...)
	if deps.Cluster != nil {
		deps.OverrideLeave(func(ctx context.Context) error {
			return p.agent.Unregister(ctx, agent.Unregistration{Block: true, RemoveNode: true})
		})
		p.watch = deps.Cluster.Watch(viewQueue)
	}
	return nil
}

func (p *Part) config(deps *Deps) Config {
	c := Config{
		Options:    *deps.Config.Agent,
		Start:      p.start,
		Supervisor: deps.Supervisor,
		Bus:        deps.Bus,
		Log:        p.log,
		Folder:     deps.State,
		History:    p.history,
		Trust:      p.trust,
		Workers:    func() agent.Workers { return workersOf(deps.Workers) },
		Version:    build.Version,
		Started:    time.Now(),
		Logger:     deps.Log.Logger,
		Key:        func(given string) agent.Scope { return scopeOf(deps.Keys, given) },
		Reach:      deps.ReachedPeers,
		Disable: func(ctx context.Context, program string, on bool) error {
			return errors.Join(deps.Supervisor.SetDisabled(ctx, program, on), deps.Disabled.Save(deps.Supervisor))
		},
	}
	if n := deps.Cluster; n != nil {
		c.Cluster = OfNode(n.Node)
		c.Membership = n.Node
		c.Secret = n.Secret
		c.Peers = n.Peers
		c.RuleSet = n.Rules.Set
		c.RPC = n.URL
		c.Rules = func(group string) (any, error) {
			value, ok := supvisors.RulesOf(n.View(), group)
			if !ok {
				return nil, errors.New("the cluster does not know the application " + group)
			}
			return value, nil
		}
		c.VersionOf = func(identifier string) string {
			for _, m := range n.Health().Members {
				if m.Name == identifier {
					return m.Meta.Version
				}
			}
			return ""
		}
	}
	return c
}

// environmentOf returns the configured environment variables of a process.
func environmentOf(s *process.Spec) map[string]string {
	env := map[string]string{}
	for _, v := range s.Environment {
		env[v.Name] = v.Value.Reveal()
	}
	return env
}

// Run feeds the history until ctx ends.
func (p *Part) Run(ctx context.Context) {
	if p.log == nil {
		return
	}
	p.log.RemoveLegacyDB()
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() {
		heartbeat.Run(ctx, func(ctx context.Context) { p.history.Run(ctx, p.events, p.watch) }, p.worker)
	})
	p.agent.Run(ctx)
}

// Close releases all resources and writes pending records to disk.
func (p *Part) Close() error {
	var failed []error
	if p.events != nil {
		p.events.Close()
	}
	if p.watch != nil {
		p.watch.Close()
	}
	if p.agent != nil {
		p.agent.Close()
	}
	if p.history != nil {
		failed = append(failed, p.history.Close())
	}
	if p.log != nil {
		failed = append(failed, p.log.Close())
	}
	return errors.Join(failed...)
}

// handleNote adds a note from any part of the daemon to the event log.
func (p *Part) handleNote(n base.Note) {
	r := eventlog.Record{Code: n.Code, Message: n.Text, Source: eventlog.Node{}}
	switch {
	case n.Err != nil && n.Text == "":
		r.Severity, r.Message = eventlog.Error, n.Err.Error()
	case n.Err != nil:
		r.Severity, r.Message = eventlog.Error, n.Text+": "+n.Err.Error()
	}
	if p.agent != nil { // The agent is nil during startup.
		r.Source = p.agent.Source()
		if n.App != "" {
			app := p.agent.Application(n.App)
			w := app.Workload()
			r.Source = eventlog.Service{URL: w.URL, Org: w.Organization, Version: w.Version, Arch: w.Arch}
		}
	}
	p.log.Append(r)
	switch n.Code {
	case eventlog.CodeConfigurationStarted:
		p.history.Because(n.App, agreement.ForcedUpgrade, "configuration update")
	case eventlog.CodeServiceRestarting:
		p.history.Restarting(n.App)
	}
}
