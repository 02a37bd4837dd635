package processes

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Part owns the process manager and the reaper of its child processes.
type Part struct {
	deps        *Deps
	saved       *supervisor.Saved // state from the previous binary; nil unless the daemon was upgraded
	startReaper func()
	sandbox     *sandbox.Manager
	stopReaper  func()
	// suspendReaper is like stopReaper, but lets starts in progress succeed.
	suspendReaper func()

	supervisor *supervisor.Supervisor
	children   *child.System
	disabled   *supvisors.Disabilities
}

// Open implements base.Part.
func (m *Part) Open() (err error) {
	deps := m.deps
	m.stopReaper = func() {}
	if err = m.openChildren(); err != nil {
		return err
	}
	m.disabled, err = supvisors.OpenDisabilities(deps.State, statedir.DisabilitiesFile(deps.Config))
	if err != nil {
		return err
	}
	o := deps.Config.Supervisord
	m.sandbox = sandbox.NewManager(sandbox.Config{
		Daemon: deps.Config.Here + "\x00" + deps.State.Path("") + "\x00" + o.Identifier,
		Log:    deps.Log.Logger,
		State:  func() (string, error) { return deps.State.Path(""), deps.State.Claim() },
	})
	managerDeps := supervisor.Deps{
		Leases:        deps.Leases,
		AdmitApp:      deps.AdmitApp,
		Sandbox:       m.sandbox,
		Spawner:       m.children,
		Log:           deps.Log,
		Bus:           deps.Bus,
		Env:           os.Environ(),
		Worker:        deps.ManagerWorker,
		Inject:        deps.Environment,
		AppSecrets:    deps.AppSecrets,
		AwaitSecrets:  deps.AwaitSecrets,
		SetsFolder:    deps.State.Path(configfiles.SetsFolder),
		DrainRequests: deps.DrainRequests,
		PageGate:      deps.RunPageGate,
		SyslogName:    deps.SyslogName,
		Leftovers:     deps.Leftovers,
		Records:       deps.ChildRecords,
		StateDir:      deps.State.Path(""),
		InheritsLogs:  deps.IsExclusive,
		Marks:         deps.Marks,
		Jobs:          stateStore{Folder: deps.State},
		Sockets:       deps.ProgramSockets,
		Notify:        deps.EmitChange,
		WaitChanged:   deps.EmitWait,
		Reload:        deps.Loader.RereadPartly,
		Reloaded:      m.applyConfig,
		Node:          deps.NodeName,
		Remote:        deps.RemoteStates,
		Replicas:      deps.Replicas,

		AwaitReloaded: deps.AwaitReread,
	}
	deps.AddUnsaved(m.listUnsaved)
	if o.RestoreState {
		managerDeps.Desired = stateStore{Folder: deps.State}
	} else {
		deps.State.Discard(desiredStateFile) // The file would be outdated when the option is set again.
	}
	if o.History {
		managerDeps.Crashed = func(c child.Crash) { deps.Crashes.Add(crash.NewReport(c)) }
	}
	loaded := deps.Config
	if m.saved != nil {
		loaded, err = config.Restore(m.saved.Loaded, deps.Path, deps.Loader.Flags())
		if err != nil {
			return err
		}
		m.children.WithholdFromApps(loaded.Credentials)
		managerDeps.Saved = m.saved
		managerDeps.Loaded = loaded
	} else { // In an upgrade, the file may be older than the state that the previous binary hands over.
		managerDeps.Disabled = m.disabled.Disabled()
	}
	deps.Gate.Configure(loaded, deps.NodeName)
	m.supervisor, err = supervisor.New(deps.Config, managerDeps)
	if err != nil {
		return err
	}
	// Supvisors writes its disabilities_file at each start. The file in the state folder is already up to date.
	if m.saved == nil && !filepath.IsAbs(statedir.DisabilitiesFile(deps.Config)) {
		return nil
	}
	return m.disabled.Save(m.supervisor)
}

// openChildren sets up the reaper of child processes. After an upgrade, the reaper is not started until Run,
// because the inherited children must be registered first.
func (m *Part) openChildren() (err error) {
	deps := m.deps
	m.children, err = child.NewSystem(deps.Log.Logger)
	if err != nil {
		return err
	}
	m.children.WithholdFromApps(deps.Config.Credentials)
	if err := m.children.Subreaper(); err != nil {
		deps.Log.Warn(child.NoSubreaper, "error", err)
	}
	if deps.ChildRecords != nil {
		m.children.SetRecords(deps.ChildRecords)
	}
	var watching sync.WaitGroup
	ctx, stop := context.WithCancel(context.Background())
	reap := func(context.Context) {
		if err := m.children.Run(); err != nil {
			deps.Log.Error("cannot monitor the child processes any more", "error", err)
		}
	}
	m.startReaper = func() {
		watching.Go(func() {
			heartbeat.Run(ctx, reap, deps.ManagerWorker.Sub("Reaper"), deps.ManagerWorker.Sub("LogPump"))
		})
	}
	m.suspendReaper = func() {
		stop()
		_ = m.children.Suspend() // An error only leaves a descriptor open.
		watching.Wait()
	}
	m.stopReaper = sync.OnceFunc(func() {
		stop()
		// An error is ignored, because it only leaves a descriptor open.
		m.children.Close()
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
	if deps := m.deps; deps.IsExclusive && (len(deps.Leftovers) > 0 ||
		slices.ContainsFunc(m.supervisor.Processes(), private)) {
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
	if m.supervisor != nil && m.supervisor.State() == supervisor.Running {
		return m.supervisor.Shutdown(context.Background())
	}
	return nil
}

// FrozenAs implements base.Freezer.
func (m *Part) FrozenAs() string { return base.FrozenSupervisor }

// Freeze implements base.Freezer. Children that exit after this call are reaped by the new binary.
func (m *Part) Freeze(ctx context.Context) (json.RawMessage, error) {
	m.suspendReaper()
	defer m.stopReaper()
	saved, err := m.supervisor.Freeze(ctx)
	if err != nil {
		m.deps.Log.Error("upgrade: " + err.Error())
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
func (m stateStore) Load() (w supervisor.DesiredState) {
	// A missing file means that there is no saved state. The folder itself logs a damaged file.
	_ = m.Folder.Load(desiredStateFile, &w)
	return w
}

// Save implements supervisor.DesiredStore.
func (m stateStore) Save(w supervisor.DesiredState) { m.Folder.Keep(desiredStateFile, w) }
