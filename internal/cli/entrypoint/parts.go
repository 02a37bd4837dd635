package entrypoint

import (
	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/appdata"
	"github.com/supvisors/supvisors/internal/apps/appsocket"
	"github.com/supvisors/supvisors/internal/apps/deploy"
	"github.com/supvisors/supvisors/internal/apps/ingress"
	"github.com/supvisors/supvisors/internal/apps/methods"
	"github.com/supvisors/supvisors/internal/apps/run"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/parts/audit"
	"github.com/supvisors/supvisors/internal/daemon/parts/authentication"
	"github.com/supvisors/supvisors/internal/daemon/parts/clustering"
	"github.com/supvisors/supvisors/internal/daemon/parts/dns"
	"github.com/supvisors/supvisors/internal/daemon/parts/failover"
	"github.com/supvisors/supvisors/internal/daemon/parts/leases"
	"github.com/supvisors/supvisors/internal/daemon/parts/methodtable"
	"github.com/supvisors/supvisors/internal/daemon/parts/port"
	"github.com/supvisors/supvisors/internal/daemon/parts/processes"
	"github.com/supvisors/supvisors/internal/daemon/parts/recording"
	"github.com/supvisors/supvisors/internal/daemon/parts/storage"
	"github.com/supvisors/supvisors/internal/frontend/edge/apikeys"
	"github.com/supvisors/supvisors/internal/frontend/edge/balena"
	"github.com/supvisors/supvisors/internal/frontend/edge/horizon"
	"github.com/supvisors/supvisors/internal/frontend/events"
	"github.com/supvisors/supvisors/internal/frontend/legacyui"
	"github.com/supvisors/supvisors/internal/frontend/restapi"
	"github.com/supvisors/supvisors/internal/operate/dashboard"
	"github.com/supvisors/supvisors/internal/operate/metrics"
	"github.com/supvisors/supvisors/internal/operate/notify"
	"github.com/supvisors/supvisors/internal/operate/problems"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// OpenParts is the daemon.Wiring of the real daemon. It creates each part from the results of earlier parts and opens
// it. The daemon closes the parts in reverse order.
//
// Where two parts need each other, the earlier part has a Connect method. All Connect calls come before the HTTP
// server opens and before any part runs.
func OpenParts(env *base.Env, hooks *base.Hooks, opener daemon.Opener) error {
	w := wiring{env: env, hooks: hooks, opener: opener}
	store, err := w.openStorage()
	if err != nil {
		return err
	}
	node, err := w.openNode(store)
	if err != nil {
		return err
	}
	return w.openServices(store, node)
}

// wiring holds the arguments of OpenParts.
type wiring struct {
	env    *base.Env
	hooks  *base.Hooks
	opener daemon.Opener
}

// storageParts holds the parts that load the daemon's stored state.
type storageParts struct {
	state        *storage.Part
	folder       *state.Folder
	keys         *key.Keys
	history      *recording.Part
	access       *authentication.Part
	registration *horizon.RegistrationPart
}

// openStorage opens the state folder and the parts that need nothing else.
func (w wiring) openStorage() (*storageParts, error) {
	statePart := storage.NewPart(storage.Deps{Env: w.env, Hooks: w.hooks})
	if err := w.opener.Open(statePart); err != nil {
		return nil, err
	}
	folder := statePart.Folder()
	keys := apikeys.NewPart(w.env, folder)
	if err := w.opener.Open(keys); err != nil {
		return nil, err
	}
	historyPart := recording.NewPart(recording.Deps{Env: w.env, Hooks: w.hooks, State: folder})
	if err := w.opener.Open(historyPart); err != nil {
		return nil, err
	}
	accessPart := authentication.NewPart(authentication.Deps{Env: w.env, Hooks: w.hooks, State: folder, Actions: historyPart.Actions()})
	if err := w.opener.Open(accessPart); err != nil {
		return nil, err
	}
	registration := horizon.NewRegistration(w.env, w.hooks, folder)
	if err := w.opener.Open(registration); err != nil {
		return nil, err
	}
	return &storageParts{
		state:        statePart,
		folder:       folder,
		keys:         keys.Keys(),
		history:      historyPart,
		access:       accessPart,
		registration: registration,
	}, nil
}

// nodeParts holds the process manager, the ports and the cluster node.
type nodeParts struct {
	name      string
	loader    *configfiles.Loader
	ports     *port.Part
	manager   *processes.Part
	scheduler clusternode.Scheduler
	dataMarks *appdata.Marks
	members   api.Members

	// standalone is nil in a cluster.
	standalone *clustering.StandalonePart
	// cluster, clusterNode, leasesPart and leases are nil for a standalone daemon.
	cluster     *clusternode.Cluster
	clusterNode *clustering.NodePart
	leasesPart  *leases.Part
	leases      child.Leases
	// clusterParts is the zero value for a standalone daemon.
	clusterParts methodtable.ClusterParts
	// enrollment is nil if the node has no certificate.
	enrollment *enroll.Manager
}

// openNode opens the ports, the process manager and the cluster node or the scheduler of a standalone daemon.
func (w wiring) openNode(store *storageParts) (*nodeParts, error) {
	plan := clustering.NewPlan(clustering.Deps{
		Env:     w.env,
		Hooks:   w.hooks,
		State:   store.folder,
		History: store.history.Log(),
		Actions: store.history.Actions(),
		Gate:    store.access.Gate(),
		Joining: store.registration.Joining(),

		ChildRecords: store.state.ChildRecords(),
	})
	if err := w.opener.Open(plan); err != nil {
		return nil, err
	}
	node := &nodeParts{cluster: plan.Cluster(), name: clusternode.NodeName(w.env.Config, plan.Cluster())}
	node.loader = configfiles.NewLoader(w.env, w.hooks, node.name)

	identity := clustering.NewIdentity(plan)
	if err := w.opener.Open(identity); err != nil {
		return nil, err
	}
	node.members = identity.Members()
	node.enrollment = identity.Certificates()

	// The ports open before any part touches files that another daemon with the same configuration may be using.
	node.ports = port.NewPart(port.Deps{
		Env:    w.env,
		Hooks:  w.hooks,
		State:  store.folder,
		Gate:   store.access.Gate(),
		Secure: identity.TLS(),
	})
	if err := w.opener.Open(node.ports); err != nil {
		return nil, err
	}

	if node.cluster != nil {
		node.leasesPart = leases.NewPart(leases.Deps{
			Env:      w.env,
			Hooks:    w.hooks,
			State:    store.folder,
			History:  store.history.Log(),
			Cluster:  node.cluster,
			Identity: identity.Certificates(),
		})
		if err := w.opener.Open(node.leasesPart); err != nil {
			return nil, err
		}
		node.leases = node.leasesPart
	}

	node.dataMarks = appdata.LoadMarks(w.env, store.folder, node.name)
	node.manager = processes.NewPart(processes.Deps{
		Env:          w.env,
		Hooks:        w.hooks,
		State:        store.folder,
		Marks:        store.history.Marks(),
		Crashes:      store.history.Crashes(),
		Gate:         store.access.Gate(),
		Loader:       node.loader,
		NodeName:     node.name,
		Leases:       node.leases,
		AdmitApp:     node.dataMarks.AdmitApp,
		RemoteStates: plan.RemoteStates(),
		Replicas:     plan.Replicas(),
		AppSecrets:   plan.AppSecrets,
		AwaitSecrets: plan.AwaitSecrets,
		ChildRecords: store.state.ChildRecords(),
		Leftovers:    store.state.Leftovers(),
		IsExclusive:  store.state.IsExclusive(),
	})
	if err := w.opener.Open(node.manager); err != nil {
		return nil, err
	}
	store.history.Connect(node.manager.Supervisor())
	store.access.Connect(node.cluster, node.manager.Supervisor())

	if node.cluster == nil {
		clustering.RejectPeers(w.hooks)
		node.standalone = clustering.NewStandalone(plan, node.manager.Supervisor())
		if err := w.opener.Open(node.standalone); err != nil {
			return nil, err
		}
		node.scheduler = node.standalone.Scheduler()
		return node, nil
	}
	node.leasesPart.Connect(node.manager.Supervisor(), node.manager.Children())
	node.clusterNode = clustering.NewNode(plan, clustering.NodeDeps{
		Supervisor: node.manager.Supervisor(),
		Loader:     node.loader,
		Port:       node.ports.FirstPort(),
	})
	if err := w.opener.Open(node.clusterNode); err != nil {
		return nil, err
	}
	failoverPart := failover.NewPart(failover.Deps{
		Env:          w.env,
		Cluster:      node.cluster,
		Supervisor:   node.manager.Supervisor(),
		Children:     node.manager.Children(),
		ChildRecords: store.state.ChildRecords(),
	})
	if err := w.opener.Open(failoverPart); err != nil {
		return nil, err
	}
	node.scheduler = node.cluster.Node
	node.clusterParts = methodtable.ClusterParts{
		Owners:        node.leasesPart,
		Membership:    node.clusterNode.Place(),
		CheckRestarts: node.clusterNode.CheckRestarts,
	}
	return node, nil
}

// openServices opens the ingress, the roll-outs, the APIs and the HTTP server, and then joins the cluster.
func (w wiring) openServices(store *storageParts, node *nodeParts) error {
	data := appdata.NewPart(appdata.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		History:    store.history.Log(),
		Actions:    store.history.Actions(),
		Marks:      node.dataMarks,
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		NodeName:   node.name,
		Supervisor: node.manager.Supervisor(),
	})
	if err := w.opener.Open(data); err != nil {
		return err
	}

	ingressPart := ingress.NewPart(ingress.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		Gate:       store.access.Gate(),
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		Supervisor: node.manager.Supervisor(),
		Children:   node.manager.Children(),

		Port:        node.ports.FirstPort(),
		IsExclusive: store.state.IsExclusive(),
	})
	if err := w.opener.Open(ingressPart); err != nil {
		return err
	}

	commands := run.NewPart(run.Deps{
		Hooks:      w.hooks,
		Actions:    store.history.Actions(),
		Gate:       store.access.Gate(),
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		NodeName:   node.name,
		Supervisor: node.manager.Supervisor(),
	})
	rollouts := deploy.NewPart(deploy.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		History:    store.history.Log(),
		Crashes:    store.history.Crashes(),
		Actions:    store.history.Actions(),
		Gate:       store.access.Gate(),
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		NodeName:   node.name,
		Loader:     node.loader,
		Supervisor: node.manager.Supervisor(),
		Children:   node.manager.Children(),

		Enrollment:   node.enrollment,
		StopCommands: commands.StopCommands,
		Data:         data,

		TryIngressPorts: ingressPart.TryPorts,
		ExpectApp:       ingressPart.ExpectApp,
		CheckWildcard:   ingressPart.Certificates().CheckWildcard,
		Traffic:         ingressPart.Traffic(),
	})
	if err := w.opener.Open(rollouts); err != nil {
		return err
	}
	ingressPart.Connect(rollouts)
	data.Connect(rollouts)
	commands.Connect(rollouts.ObserveRun)
	mayAutostart := rollouts.CaughtUp()
	if node.cluster != nil {
		node.clusterNode.DelayStarts(rollouts.CaughtUp())
		node.leasesPart.ConnectSets(rollouts)
		mayAutostart = node.clusterNode.AutostartGate()
	}

	problemList := problems.NewPart(problems.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		History:    store.history.Log(),
		Crashes:    store.history.Crashes(),
		Gate:       store.access.Gate(),
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		Loader:     node.loader,
		Leases:     node.leases,
		Supervisor: node.manager.Supervisor(),
		Children:   node.manager.Children(),

		LastRollouts: rollouts.LastRollouts,
	})
	if err := w.opener.Open(problemList); err != nil {
		return err
	}

	notifier := notify.NewPart(notify.Deps{
		Env:         w.env,
		Hooks:       w.hooks,
		State:       store.folder,
		History:     store.history.Log(),
		Cluster:     node.cluster,
		Scheduler:   node.scheduler,
		Supervisor:  node.manager.Supervisor(),
		ProblemList: problemList,
		Children:    node.manager.Children(),
	})
	if err := w.opener.Open(notifier); err != nil {
		return err
	}
	problemList.Connect(notifier.Probe)

	methodTable := methodtable.NewPart(methodtable.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		History:    store.history.Log(),
		Actions:    store.history.Actions(),
		Catalog:    store.history.Catalog(),
		Marks:      store.history.Marks(),
		Crashes:    store.history.Crashes(),
		Gate:       store.access.Gate(),
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		NodeName:   node.name,
		Loader:     node.loader,
		Supervisor: node.manager.Supervisor(),
		Disabled:   node.manager.Disabled(),
		Members:    node.members,
		Problems:   problemList,
		Examine:    problemList.Examine,
		Receivers:  notifier,

		AppMethods:     methods.All(rollouts, ingressPart.Certificates()),
		Rollouts:       rollouts,
		CatchUp:        rollouts.DescribeCatchUp,
		AppData:        data,
		Certificates:   ingressPart.Certificates(),
		Traffic:        ingressPart.Traffic(),
		AppliedIngress: ingressPart.AppliedOptions,

		ClusterParts: node.clusterParts,
	})
	if err := w.opener.Open(methodTable); err != nil {
		return err
	}

	// The audit trail opens before the APIs, so that it is closed after them.
	auditTrail := audit.NewPart(audit.Deps{
		Env:     w.env,
		Hooks:   w.hooks,
		State:   store.folder,
		History: store.history.Log(),
		Actions: store.history.Actions(),
		Cluster: node.cluster,
	})
	if err := w.opener.Open(auditTrail); err != nil {
		return err
	}
	if err := w.opener.Open(commands); err != nil {
		return err
	}
	if err := w.openClientAPIs(store, node, methodTable, rollouts, problemList); err != nil {
		return err
	}

	// The DNS part writes the template files before any program starts.
	discovery := dns.NewPart(dns.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		History:    store.history.Log(),
		Cluster:    node.cluster,
		NodeName:   node.name,
		Supervisor: node.manager.Supervisor(),
		Children:   node.manager.Children(),
		Directory:  methodTable.Directory(),
	})
	if err := w.opener.Open(discovery); err != nil {
		return err
	}
	rollouts.Connect(methodTable.ProcessExplainer(), methodTable.Directory(), discovery.Templates())

	// The metrics part includes only the collectors of the parts that opened before it.
	metricsPart := metrics.NewPart(metrics.Deps{
		Env:         w.env,
		Hooks:       w.hooks,
		Cluster:     node.cluster,
		Scheduler:   node.scheduler,
		Supervisor:  node.manager.Supervisor(),
		ProblemList: problemList,
		Versions:    rollouts.LocalVersions,

		CopyAges:            data.CopyAges,
		CertificateExpiries: ingressPart.Certificates().Expiries,
		Requests:            ingressPart.Traffic().Totals,
	})
	if err := w.opener.Open(metricsPart); err != nil {
		return err
	}

	appSockets := appsocket.NewPart(appsocket.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		Gate:       store.access.Gate(),
		Supervisor: node.manager.Supervisor(),
		Table:      methodTable.Table(),
	})
	if err := w.opener.Open(appSockets); err != nil {
		return err
	}

	w.opener.SetComponents(daemon.Components{
		State:      store.folder,
		Actions:    store.history.Actions(),
		Loader:     node.loader,
		Supervisor: node.manager.Supervisor(),
		Children:   node.manager.Children(),
		Topology:   clusternode.NewTopology(node.cluster),
		CaughtUp:   mayAutostart,
		CheckLoops: methodTable.CheckLoops,
	})
	server := port.NewServer(node.ports, node.cluster, node.manager.Supervisor())
	if err := w.opener.Open(server); err != nil {
		return err
	}
	if node.cluster == nil {
		return w.opener.Open(node.standalone.Yielder())
	}
	// The membership opens last, because only its Run method can stop what its Open method starts.
	return w.opener.Open(clustering.NewMembership(node.clusterNode))
}

// openClientAPIs opens the event interface, the REST API, the web pages, the device API and the agent API.
func (w wiring) openClientAPIs(
	store *storageParts, node *nodeParts, methodTable *methodtable.Part, rollouts *deploy.Part, problemList *problems.Part,
) error {
	if node.cluster != nil {
		eventLink := events.NewPart(events.Deps{
			Env:     w.env,
			Hooks:   w.hooks,
			Gate:    store.access.Gate(),
			Cluster: node.cluster,
			TLS:     node.ports.ClientTLS(),
		})
		if err := w.opener.Open(eventLink); err != nil {
			return err
		}
	}
	rest := restapi.NewPart(restapi.Deps{
		Env:     w.env,
		Hooks:   w.hooks,
		Table:   methodTable.Table(),
		Cluster: node.cluster,
	})
	if err := w.opener.Open(rest); err != nil {
		return err
	}
	legacyPages := legacyui.NewPart(legacyui.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		Table:      methodTable.Table(),
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		Supervisor: node.manager.Supervisor(),
	})
	if err := w.opener.Open(legacyPages); err != nil {
		return err
	}
	name, icon, styles := legacyPages.Branding()
	dashboardPart := dashboard.NewPart(dashboard.Deps{
		Env:         w.env,
		Hooks:       w.hooks,
		State:       store.folder,
		Table:       methodTable.Table(),
		Cluster:     node.cluster,
		Scheduler:   node.scheduler,
		Supervisor:  node.manager.Supervisor(),
		ProblemList: problemList,
		Rollouts:    rollouts,
		Versions:    rollouts,
		Logs: api.LogAccess{
			Supervisor: node.manager.Supervisor(),
			Catalog:    store.history.Catalog(),
			Marks:      store.history.Marks(),
		},
		Theme: dashboard.Theme{Name: name, Icon: icon, Styles: styles},
	})
	if err := w.opener.Open(dashboardPart); err != nil {
		return err
	}
	problemList.ConnectUsage(dashboardPart.UsageRecorder())
	device := balena.NewPart(balena.Deps{
		Env:        w.env,
		Hooks:      w.hooks,
		State:      store.folder,
		Keys:       store.keys,
		Cluster:    node.cluster,
		Scheduler:  node.scheduler,
		Loader:     node.loader,
		Supervisor: node.manager.Supervisor(),
		Children:   node.manager.Children(),
	})
	if err := w.opener.Open(device); err != nil {
		return err
	}
	return w.opener.Open(horizon.NewPart(store.registration, horizon.Deps{
		Env:          w.env,
		Hooks:        w.hooks,
		State:        store.folder,
		Keys:         store.keys,
		Cluster:      node.cluster,
		Supervisor:   node.manager.Supervisor(),
		Disabled:     node.manager.Disabled(),
		ContainerID:  device.ContainerID,
		ReachedPeers: device.ReachedPeers,
	}))
}
