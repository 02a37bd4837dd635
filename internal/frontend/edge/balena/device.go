package balena

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rest/device"
)

// Config holds the options and dependencies of a [Device]. Options, Supervisor, Health, Bus, Started, Load,
// Folder, Keys and System are required.
type Config struct {
	Options    config.Device
	Supervisor *supervisor.Supervisor
	Bus        *event.Bus
	// Started is the configuration that the daemon was started with.
	Started *config.Config
	// Load reads the configuration files, like Supervisor's reread command.
	Load func() (*config.Config, error)
	// Rules reloads and applies the rules files. It is nil if only a restart can do that.
	Rules func() error
	// Cluster is nil on a standalone node.
	Cluster Cluster
	// View returns the View of the scheduler, which a standalone node has too. If it is nil, there are no replicas.
	View   func() *cluster.View
	Folder Folder
	Keys   *key.Keys
	System host.System
	// Locks opens the update locks. If it is nil, they are opened as Options specifies.
	Locks func() (*lock.Locks, error)

	// Version is the version of the daemon.
	Version string
	// APIPort is the TCP port of the device API, or 0 if the API is served on a Unix socket.
	APIPort int
	// Address is the URL at which local processes reach the API, or "" if there is none. See
	// [Device.Environment].
	Address string
	// Protected lists paths that a purge must not remove, such as the state directory and the event log. Paths
	// named in the configuration are always protected.
	Protected []string

	// Workers is the registry to which the update and probe loops report their status. It may be nil.
	Workers *heartbeat.Registry
	// Health returns all health checks of the daemon, including those of [Device.Checks].
	Health func() []health.Check

	// Leave drains this node before a reboot or shutdown stops its processes, so that other nodes start them at
	// once. Rejoin undoes Leave. Either may be nil.
	Leave, Rejoin func(context.Context) error
	// Call forwards a request to another node over the cluster port. It returns an error only if the transport
	// fails.
	Call func(ctx context.Context, identifier string, r device.Request, scope device.Scope) (device.Answer, error)
	// LogEvent receives the device's actions for the event log. It must not block, and may be nil.
	LogEvent func(Note)
	// Identify highlights the node on the dashboard for 15 s. It must not block, and may be nil.
	Identify func()
	Logger   *slog.Logger
}

// Cluster is the subset of *node.Node that a Device uses.
type Cluster interface {
	View() *cluster.View
	Health() node.Health
	CheckPeer(ctx context.Context, identifier string) error
	Ask(context.Context, cluster.Request) (any, error)
}

// Folder persists JSON objects across restarts; *state.Folder implements it. Load returns an error that
// matches fs.ErrNotExist for a missing file.
type Folder interface {
	Load(name string, into any) error
	Save(name string, from any) error
	Keep(name string, from any)
	// Failed returns the error of the last Save, or nil if it succeeded.
	Failed() error
}

// Device implements balena's device API for this node. Its methods are safe for concurrent use.
type Device struct {
	topology
	cfg     Config
	options config.Device
	sup     *supervisor.Supervisor
	cluster Cluster
	folder  Folder
	system  host.System
	locks   *lock.Locks
	log     *slog.Logger
	uuid    string
	id      int
	appIDs  appIDs
	keys    *key.Keys
	mutex   appMutex
	update  *updater
	probe   *probe
	files   filesCheck
	fleet   uuidCache
	// isBlinking is true while the blink command runs or the LED blinks.
	isBlinking atomic.Bool

	operations *heartbeat.Operations
}

var (
	_ device.Device   = (*Device)(nil)
	_ device.Services = (*Device)(nil)
	_ device.Placer   = (*Device)(nil)
)

// New returns a Device. It fails if the options or the state directory are unusable, for example if two
// applications have the same numeric ID.
func New(cfg Config) (*Device, error) {
	if cfg.View == nil {
		cfg.View = func() *cluster.View { return &cluster.View{} }
	}
	d := &Device{
		topology: newTopology(cfg),
		cfg:      cfg,
		options:  cfg.Options,
		sup:      cfg.Supervisor,
		cluster:  cfg.Cluster,
		folder:   cfg.Folder,
		system:   cfg.System,
		appIDs:   cfg.Options.Apps,
		mutex:    appMutex{busy: map[string]chan struct{}{}},
	}
	d.log = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	if d.options.DryRun {
		d.system = host.DryRun(d.system, func(what string) { d.report(Note{Code: DryRun, Text: "dry run: " + what}) })
	}
	var groups []string
	for _, g := range cfg.Started.Groups {
		groups = append(groups, g.Name)
	}
	err := d.appIDs.check(groups)
	if err == nil {
		d.uuid, err = loadUUID(d.options.UUID, d.identifier(), d.folder)
	}
	if err == nil {
		d.id = numericID(d.uuid)
		d.keys = cfg.Keys
	}
	if err == nil {
		err = d.openLocks()
	}
	if err != nil {
		return nil, fmt.Errorf("device: %w", err)
	}
	d.operations = heartbeat.NewOperations(d.log)
	d.update = newUpdater(d)
	d.probe = newProbe(d)
	return d, nil
}

// openLocks opens the update locks and creates the lock directories of all groups.
func (d *Device) openLocks() (err error) {
	if d.cfg.Locks != nil {
		d.locks, err = d.cfg.Locks()
	} else {
		c := lock.Config{Dir: d.options.LockDir}
		if d.options.Flock {
			c.Mode = lock.Flock
		}
		if d.options.LegacyLocks {
			c.Legacy = lock.LegacyFiles
		}
		d.locks, err = lock.Open(c)
	}
	if err == nil {
		// A failure is not fatal, because the other locks work without the legacy directories.
		if err := d.locks.PrepareLegacy(); err != nil {
			d.log.Warn("device: there are no directories for legacy locks", "error", err)
		}
		if err := d.locks.Pin(); err != nil {
			d.log.Warn("device: cannot protect the lock directories from the host's cleanup of temporary files",
				"error", err)
		}
	}
	for _, g := range d.sup.Groups() {
		if err == nil {
			err = d.locks.Prepare(lockOf(g))
		}
	}
	return err
}

// Run runs the update and probe loops until ctx ends. It then cancels the operations in progress and waits for
// them.
func (d *Device) Run(ctx context.Context) {
	var loops sync.WaitGroup
	loops.Go(func() { d.update.worker.Supervise(ctx, d.update.run) })
	loops.Go(func() { d.probe.worker.Supervise(ctx, d.probe.run) })
	loops.Wait()
	d.Close()
}

// Close cancels the operations in progress and waits for them. It is needed only if Run was not called.
func (d *Device) Close() {
	d.operations.Close()
	d.locks.Close()
}

// Allows implements device.Device.
func (d *Device) Allows(what string) bool { return slices.Contains(d.options.Allow, what) }

// checkAllowed returns a *device.NotAllowed error unless the option allow lists the action.
func (d *Device) checkAllowed(what string) error {
	if d.Allows(what) {
		return nil
	}
	return &device.NotAllowed{What: what}
}

// groups returns the names of the active groups by priority.
func (d *Device) groups() []string {
	var names []string
	for _, g := range d.sup.Groups() {
		names = append(names, g.Name)
	}
	return names
}

// group returns the group with the given name or numeric ID, or a *device.UnknownApp error.
func (d *Device) group(app string) (supervisor.Group, error) {
	// Some routes ask for each application by its name, so a name must be found without a list of all groups.
	if g, err := d.sup.Group(app); err == nil {
		return g, nil
	}
	name, err := d.AppName(app)
	if err != nil {
		return supervisor.Group{}, err
	}
	g, err := d.sup.Group(name)
	if err != nil { // The group was removed in the meantime.
		return supervisor.Group{}, &device.UnknownApp{App: app}
	}
	return g, nil
}

// AppName implements device.Device.
func (d *Device) AppName(app string) (string, error) { return d.appIDs.resolve(app, d.groups()) }

// Scope implements device.Device.
func (d *Device) Scope(given string) (device.Scope, bool) {
	found, ok := d.keys.Find(given, d.groups())
	switch {
	case !ok:
		return device.Scope{}, false
	case found == key.Global:
		return device.Scope{Global: true}, true
	case found == key.Read:
		return device.Scope{Read: true}, true
	}
	return device.Scope{App: found.Group()}, true
}

// RegenerateKey implements device.Device. The processes of an application have the old key in their
// environment, so the next update run restarts them. Without update_poll_interval, that run starts at once.
func (d *Device) RegenerateKey(_ context.Context, scope device.Scope) (string, error) {
	switch {
	case scope.Global:
		next, err := d.keys.Regenerate(key.Global)
		d.report(Note{Code: KeyRegenerated, Err: err, Text: "regeneration of the global key"})
		return next, err
	case scope.App != "":
		next, err := d.keys.Regenerate(key.AppScope(scope.App))
		d.report(Note{Code: KeyRegenerated, App: scope.App, Err: err, Text: "regeneration of the key of " + scope.App})
		if err == nil && d.options.Injects(scope.App) {
			d.update.markStale(scope.App)
		}
		return next, err
	}
	return "", &device.BadRequest{Text: "only keys can be regenerated"}
}
