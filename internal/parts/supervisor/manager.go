// Package supervisor runs the process manager of the node.
package supervisor

import (
	"context"
	"encoding/json"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Part has the process manager and its children.
type Part struct {
	base    *base.Base
	saved   *supervisor.Saved // by the image before; nil for a daemon that begins
	watch   func()            // begins to reap children
	sandbox *sandbox.Keeper
	unwatch func() // ends it
}

// Open implements Part.
func (m *Part) Open(b *base.Base) (err error) {
	m.base, m.unwatch = b, func() {}
	b.Flags.Site = base.LocalSite{Name: b.NodeName()}
	if err = m.openChildren(); err != nil {
		return err
	}
	b.Disabled, err = api.OpenDisabilities(b.State, base.DisabilitiesFile(b.Config))
	if err != nil {
		return err
	}
	o := b.Config.Supervisord
	if !o.NoCleanup && m.saved == nil && b.Left.Alone {
		for _, err := range supervisor.ClearChildLogs(o.ChildLogDir, o.Identifier, supervisor.LogOwners(b.Config)...) {
			b.Log.Warn(err.Error())
		}
	}
	m.sandbox = sandbox.NewKeeper(sandbox.Config{
		Daemon: b.Config.Here + "\x00" + b.State.Path("") + "\x00" + o.Identifier,
		Log:    b.Log.Logger,
		State:  func() (string, error) { return b.State.Path(""), b.State.Claim() },
	})
	deps := supervisor.Deps{
		Leases:     b.Leases,
		Sandbox:    m.sandbox,
		Spawner:    b.Children,
		Log:        b.Log,
		Bus:        b.Bus,
		Env:        os.Environ(),
		Worker:     b.Manager,
		Disabled:   b.Disabled.Disabled(),
		Inject:     b.Inject,
		SyslogName: b.NameInSyslog,
		Left:       b.Left.Children,
		Records:    b.Records,
		Marks:      b.Marks,
		Jobs:       memory{b.State},
		Sockets:    b.Programs,
		Notify:     b.Changed,
		Waits:      b.Waited,
		Reload:     b.RereadPartly,
		Reloaded:   b.Reloaded,
		Node:       b.NodeName(),
		Elsewhere:  b.Elsewhere,
	}
	if o.RestoreState {
		deps.Wishes = memory{b.State}
	}
	if o.History {
		deps.Crashed = func(c child.Crash) { b.Crashes.Add(crash.Of(c)) }
	}
	loaded := b.Config
	if m.saved != nil {
		loaded, err = config.Restore(m.saved.Loaded, b.Path, b.Flags)
		if err != nil {
			return err
		}
		deps.Saved = m.saved
		deps.Loaded = loaded
	}
	b.UseUsers(loaded)
	b.Supervisor, err = supervisor.New(b.Config, deps)
	if err != nil {
		return err
	}
	return b.Disabled.Save(b.Supervisor)
}

// openChildren prepares to reap. Children of the image before must be known when it begins.
func (m *Part) openChildren() (err error) {
	b := m.base
	b.Children, err = child.NewSystem(b.Log.Logger)
	if err != nil {
		return err
	}
	if err := b.Children.Subreaper(); err != nil {
		b.Log.Warn(child.NoSubreaper, "error", err)
	}
	if b.Records != nil {
		b.Children.WriteDown(b.Records)
	}
	var watching sync.WaitGroup
	ctx, stop := context.WithCancel(context.Background())
	reap := func(context.Context) {
		if err := b.Children.Run(); err != nil {
			b.Log.Error("children are not watched any more", "error", err)
		}
	}
	m.watch = func() {
		watching.Go(func() { heartbeat.Run(ctx, reap, b.Manager.Sub("Reaper"), b.Manager.Sub("LogPump")) })
	}
	m.unwatch = sync.OnceFunc(func() {
		stop()
		b.Children.Close() // an error leaves a descriptor open, no more
		watching.Wait()
	})
	if m.saved == nil {
		m.watch()
	}
	return nil
}

// Run begins to reap what the image before could not know, and removes what a killed daemon has left in /tmp.
func (m *Part) Run(context.Context) {
	if m.saved != nil {
		m.watch()
	}
	private := func(p supervisor.Process) bool { return p.Spec.Protection.Protect || p.Spec.Protection.PrivateTmp }
	if b := m.base; b.Left.Alone && (len(b.Left.Children) > 0 ||
		slices.ContainsFunc(b.Supervisor.Processes(), private)) {
		m.sandbox.Sweep()
	}
}

// removalTime is how long the end of the daemon waits for the removal of the folders of programs.
const removalTime = 10 * time.Second

// Close implements Part.
func (m *Part) Close() error {
	defer m.unwatch()
	if m.sandbox != nil {
		defer m.sandbox.Wait(removalTime)
	}
	if m.base.Supervisor != nil && m.base.Supervisor.State() == supervisor.Running { // the daemon could not start: nothing runs
		return m.base.Supervisor.Shutdown(context.Background())
	}
	return nil
}

// FrozenAs implements Freezer.
func (m *Part) FrozenAs() string { return base.FrozenSupervisor }

// Freeze implements Freezer. What ends from now on, the next image reaps.
func (m *Part) Freeze(ctx context.Context) (json.RawMessage, error) {
	m.unwatch()
	saved, err := m.base.Supervisor.Freeze(ctx)
	if err != nil {
		m.base.Log.Error("upgrade: " + err.Error())
	}
	return json.Marshal(saved)
}

// Thaw implements Freezer.
func (m *Part) Thaw(saved json.RawMessage) error { return json.Unmarshal(saved, &m.saved) }

// wishesFile is where it is kept what users have asked for, with restore_state.
const wishesFile = "wishes.json"

// memory is that of the wishes, and of schedules.
type memory struct{ *eventlog.Folder }

// jobsFile is where it is kept what schedules need after a restart.
const jobsFile = "jobs.json"

// LoadJobs implements supervisor.JobMemory.
func (m memory) LoadJobs() (j supervisor.Jobs) {
	_ = m.Folder.Load(jobsFile, &j) // as below
	return j
}

// SaveJobs implements supervisor.JobMemory.
func (m memory) SaveJobs(j supervisor.Jobs) { m.Folder.Keep(jobsFile, j) }

// Load implements supervisor.Memory.
func (m memory) Load() (w supervisor.Wishes) {
	_ = m.Folder.Load(wishesFile, &w) // without a file there are none, and a damaged one is logged
	return w
}

// Save implements supervisor.Memory.
func (m memory) Save(w supervisor.Wishes) { m.Folder.Keep(wishesFile, w) }
