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
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Part owns the process manager and the reaper of its child processes.
type Part struct {
	base        *base.Base
	saved       *supervisor.Saved // state from the previous binary; nil unless the daemon was upgraded
	startReaper func()
	sandbox     *sandbox.Keeper
	stopReaper  func()
}

// Open implements base.Part.
func (m *Part) Open(b *base.Base) (err error) {
	m.base, m.stopReaper = b, func() {}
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
		Jobs:       stateStore{b.State},
		Sockets:    b.Programs,
		Notify:     b.Changed,
		Waits:      b.Waited,
		Reload:     b.RereadPartly,
		Reloaded:   b.Reloaded,
		Node:       b.NodeName(),
		Elsewhere:  b.Elsewhere,
	}
	if o.RestoreState {
		deps.Wishes = stateStore{b.State}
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

// openChildren sets up the reaper of child processes. After an upgrade, the reaper is not started until Run,
// because the inherited children must be registered first.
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
	m.startReaper = func() {
		watching.Go(func() { heartbeat.Run(ctx, reap, b.Manager.Sub("Reaper"), b.Manager.Sub("LogPump")) })
	}
	m.stopReaper = sync.OnceFunc(func() {
		stop()
		// An error is ignored, because it only leaves a descriptor open.
		b.Children.Close()
		watching.Wait()
	})
	if m.saved == nil {
		m.startReaper()
	}
	return nil
}

// Run starts the reaper after an upgrade, and removes the private folders that a killed daemon left in /tmp.
func (m *Part) Run(context.Context) {
	if m.saved != nil {
		m.startReaper()
	}
	private := func(p supervisor.Process) bool { return p.Spec.Protection.Protect || p.Spec.Protection.PrivateTmp }
	if b := m.base; b.Left.Alone && (len(b.Left.Children) > 0 ||
		slices.ContainsFunc(b.Supervisor.Processes(), private)) {
		m.sandbox.Sweep()
	}
}

// removalTimeout is how long Close waits for the programs' sandbox folders to be removed.
const removalTimeout = 10 * time.Second

// Close implements base.Part.
func (m *Part) Close() error {
	defer m.stopReaper()
	if m.sandbox != nil {
		defer m.sandbox.Wait(removalTimeout)
	}
	// The state is still Running only if the daemon failed to start. No program runs in that case.
	if m.base.Supervisor != nil && m.base.Supervisor.State() == supervisor.Running {
		return m.base.Supervisor.Shutdown(context.Background())
	}
	return nil
}

// FrozenAs implements base.Freezer.
func (m *Part) FrozenAs() string { return base.FrozenSupervisor }

// Freeze implements base.Freezer. Children that exit after this call are reaped by the new binary.
func (m *Part) Freeze(ctx context.Context) (json.RawMessage, error) {
	m.stopReaper()
	saved, err := m.base.Supervisor.Freeze(ctx)
	if err != nil {
		m.base.Log.Error("upgrade: " + err.Error())
	}
	return json.Marshal(saved)
}

// Thaw implements base.Freezer.
func (m *Part) Thaw(saved json.RawMessage) error { return json.Unmarshal(saved, &m.saved) }

// desiredStateFile stores which processes users have started or stopped, for the restore_state option.
const desiredStateFile = "wishes.json"

// stateStore persists the desired state of processes and the state of scheduled jobs in the state folder.
type stateStore struct{ *state.Folder }

// jobsFile stores the state of scheduled jobs across restarts.
const jobsFile = "jobs.json"

// LoadJobs implements supervisor.JobStore.
func (m stateStore) LoadJobs() (j supervisor.Jobs) {
	// A missing file means that there is no saved state. The folder itself logs a damaged file.
	_ = m.Folder.Load(jobsFile, &j)
	return j
}

// SaveJobs implements supervisor.JobStore.
func (m stateStore) SaveJobs(j supervisor.Jobs) { m.Folder.Keep(jobsFile, j) }

// Load implements supervisor.DesiredStore.
func (m stateStore) Load() (w supervisor.Wishes) {
	// A missing file means that there is no saved state. The folder itself logs a damaged file.
	_ = m.Folder.Load(desiredStateFile, &w)
	return w
}

// Save implements supervisor.DesiredStore.
func (m stateStore) Save(w supervisor.Wishes) { m.Folder.Keep(desiredStateFile, w) }
