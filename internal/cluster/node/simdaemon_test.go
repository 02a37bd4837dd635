package node_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/parts/authentication"
	"github.com/supvisors/supvisors/internal/daemon/parts/clustering"
	"github.com/supvisors/supvisors/internal/daemon/parts/leases"
	"github.com/supvisors/supvisors/internal/daemon/parts/methodtable"
	"github.com/supvisors/supvisors/internal/daemon/parts/recording"
	"github.com/supvisors/supvisors/internal/daemon/parts/storage"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rpc"
)

// daemon is one run of a daemon. It connects the real parts as entrypoint.OpenParts does. Only the parts port and
// processes are replaced, because they use the operating system. Apps, leases in use and front ends are missing.
type daemon struct {
	host  *host
	port  *port
	env   base.Env
	hooks base.Hooks
	parts []base.Part

	storage    *storage.Part
	history    *recording.Part
	access     *authentication.Part
	plan       *clustering.PlanPart
	node       *clustering.NodePart
	leases     *leases.Part
	loader     *configfiles.Loader
	disabled   *supvisors.Disabilities
	cluster    *clusternode.Cluster
	supervisor *supervisor.Supervisor
	table      *rpc.Table
	split      *listener.Split
	server     *http.Server

	stopParts context.CancelFunc
	running   sync.WaitGroup
}

func startDaemon(h *host) *daemon {
	d := &daemon{host: h, port: h.site.network.listen(h.port)}
	started := make(chan struct{})
	d.openEnv(started)
	d.openStorage()
	d.openNode()
	d.openMethods()
	d.serve()
	d.open(clustering.NewMembership(d.node))
	var ctx context.Context
	ctx, d.stopParts = context.WithCancel(context.Background())
	for _, part := range d.parts {
		d.running.Go(func() { part.Run(ctx) })
	}
	d.supervisor.Start()
	close(started)
	return d
}

func (d *daemon) open(part base.Part) {
	d.parts = append(d.parts, part)
	d.host.site.must(part.Open())
}

func (d *daemon) openEnv(started <-chan struct{}) {
	path := d.host.path("supervisord.conf")
	cfg, err := config.Load(path, config.Flags{}, nil)
	d.host.site.must(err)
	log, err := activitylog.Open(cfg.Supervisord, daemonLog{host: d.host})
	d.host.site.must(err)
	workers := heartbeat.New(log.Logger)
	d.env = base.Env{
		Config:          cfg,
		Path:            path,
		Log:             log,
		Bus:             event.NewBus(),
		Workers:         workers,
		ManagerWorker:   workers.Add("ProcessManager"),
		Sockets:         listener.NewSockets(nil),
		Opened:          started,
		ClientsAdmitted: started,
		Started:         started,
		DescribeBinary:  func() api.Binary { return api.Binary{} },
		Upgrade:         func(context.Context, string) error { return errors.ErrUnsupported },
	}
}

func (d *daemon) openStorage() {
	d.storage = storage.NewPart(storage.Deps{Env: &d.env, Hooks: &d.hooks})
	d.open(d.storage)
	d.history = recording.NewPart(recording.Deps{Env: &d.env, Hooks: &d.hooks, State: d.storage.Folder()})
	d.open(d.history)
	d.access = authentication.NewPart(authentication.Deps{
		Env:     &d.env,
		Hooks:   &d.hooks,
		State:   d.storage.Folder(),
		Actions: d.history.Actions(),
	})
	d.open(d.access)
}

func (d *daemon) openNode() {
	d.plan = clustering.NewPlan(clustering.Deps{
		Env:     &d.env,
		Hooks:   &d.hooks,
		State:   d.storage.Folder(),
		History: d.history.Log(),
		Actions: d.history.Actions(),
		Gate:    d.access.Gate(),
	})
	d.open(d.plan)
	d.cluster = d.plan.Cluster()
	d.loader = configfiles.NewLoader(&d.env, &d.hooks, d.host.nick)
	d.leases = leases.NewPart(leases.Deps{
		Env:     &d.env,
		Hooks:   &d.hooks,
		State:   d.storage.Folder(),
		History: d.history.Log(),
		Cluster: d.cluster,
	})
	d.open(d.leases)
	d.openSupervisor()
	d.history.Connect(d.supervisor)
	d.access.Connect(d.cluster, d.supervisor)
	d.leases.Connect(d.supervisor, nil)
	d.split = listener.NewSplit(d.port, nil, listener.FirstByteTimeout, d.env.Log.Logger)
	d.node = clustering.NewNode(d.plan, clustering.NodeDeps{Supervisor: d.supervisor, Loader: d.loader, Port: d.split})
	d.open(d.node)
	d.node.DelayStarts(d.env.Started)
	d.host.site.must(d.cluster.UseNetwork(d.port.dial))
}

// openSupervisor stands for processes.Part.Open, and must follow what that method does about stops.
func (d *daemon) openSupervisor() {
	cfg, folder := d.env.Config, d.storage.Folder()
	var err error
	d.disabled, err = supvisors.OpenDisabilities(folder, statedir.DisabilitiesFile(cfg))
	d.host.site.must(err)
	deps := supervisor.Deps{
		Spawner:     &kernel{host: d.host, alive: d.port.alive},
		Files:       filewatch.NewManual(d.env.Log.Logger),
		Leases:      d.leases,
		Log:         d.env.Log,
		Bus:         d.env.Bus,
		Worker:      d.env.ManagerWorker,
		Disabled:    d.disabled.Disabled(),
		Jobs:        stateStore{folder: folder},
		Notify:      d.hooks.EmitChange,
		WaitChanged: d.hooks.EmitWait,
		Reload:      d.loader.RereadPartly,
		Reloaded:    d.hooks.EmitReread,
		Node:        d.host.nick,
		Remote:      d.plan.RemoteStates(),
		Replicas:    d.plan.Replicas(),
	}
	if cfg.Supervisord.RestoreState {
		deps.Desired = stateStore{folder: folder}
	}
	d.access.Gate().Configure(cfg, d.host.nick)
	d.supervisor, err = supervisor.New(cfg, deps)
	d.host.site.must(err)
}

func (d *daemon) openMethods() {
	absent := apitest.Deps(d.host.site.t, &supervisortest.Supervisor{Supervisor: d.supervisor})
	methods := methodtable.NewPart(methodtable.Deps{
		Env:        &d.env,
		Hooks:      &d.hooks,
		State:      d.storage.Folder(),
		History:    d.history.Log(),
		Actions:    d.history.Actions(),
		Catalog:    d.history.Catalog(),
		Crashes:    d.history.Crashes(),
		Gate:       d.access.Gate(),
		Cluster:    d.cluster,
		Scheduler:  d.cluster.Node,
		NodeName:   d.host.nick,
		Loader:     d.loader,
		Supervisor: d.supervisor,
		Disabled:   d.disabled,
		ClusterParts: methodtable.ClusterParts{
			Owners:        d.leases,
			Membership:    d.node.Place(),
			CheckRestarts: d.node.CheckRestarts,
		},

		Members:        absent.Members,
		Problems:       absent.Problems,
		Examine:        absent.Examine,
		Receivers:      absent.Receivers,
		AppMethods:     absent.AppMethods,
		Rollouts:       absent.Rollouts,
		CatchUp:        absent.CatchUp,
		AppData:        absent.AppData,
		Certificates:   absent.Certificates,
		Traffic:        absent.Traffic,
		AppliedIngress: absent.AppliedIngress,
	})
	d.open(methods)
	d.table = methods.Table()
	d.hooks.Handle(node.CallPath, base.Peer, node.CallHandler(d.table))
}

// serve stands for port.Server. It serves only the routes of peers.
func (d *daemon) serve() {
	mux := http.NewServeMux()
	for _, route := range d.hooks.Routes() {
		if route.Access.Kind() != base.Peer {
			continue
		}
		handler, err := route.At(&base.Listener{})
		d.host.site.must(err)
		handler = d.cluster.Verified(d.access.Gate().ProtectPeer(handler, route.Access&base.Essential != 0))
		for _, pattern := range route.Patterns {
			mux.Handle(strings.TrimSuffix(pattern, "*"), handler)
		}
	}
	d.storage.Folder().Started()
	d.server = listener.NewServer(mux, d.env.Log.Logger)
	go d.server.Serve(d.split.HTTP)
}

// shutDown ends the daemon as SIGTERM does.
func (d *daemon) shutDown() {
	ctx := caller.With(context.Background(), caller.Caller{API: caller.Signal})
	d.supervisor.End(ctx, supervisor.Shutdown)
	d.cluster.AnnounceShutdown(false, d.supervisor.EndedBy())
	d.host.site.must(d.supervisor.Shutdown(caller.WithReason(ctx, caller.ReasonDaemonEnds, process.DaemonEnds)))
	d.stopParts()
	d.running.Wait()
	d.port.kill()
	d.server.Close()
	d.split.Close()
	for _, part := range slices.Backward(d.parts) {
		d.host.site.must(part.Close())
	}
	d.env.Bus.Close()
	d.env.Log.Close()
}

// stateStore implements supervisor.DesiredStore and supervisor.JobStore. A missing file means an empty state.
type stateStore struct{ folder *state.Folder }

func (s stateStore) Save(desired supervisor.DesiredState) { s.folder.Keep("wishes.json", desired) }
func (s stateStore) SaveJobs(jobs supervisor.Jobs)        { s.folder.Keep("jobs.json", jobs) }

func (s stateStore) Load() (desired supervisor.DesiredState) {
	_ = s.folder.Load("wishes.json", &desired)
	return desired
}

func (s stateStore) LoadJobs() (jobs supervisor.Jobs) {
	_ = s.folder.Load("jobs.json", &jobs)
	return jobs
}
