package discovery

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// Endpoint is a RUNNING process that clients of a service may use. Users' templates refer to its exported fields by
// name, so they must not be renamed.
type Endpoint struct {
	Service string `xmlrpc:"service"`
	Address string `xmlrpc:"address"` // Address is an IP address.
	Port    int    `xmlrpc:"port"`
	Name    string `xmlrpc:"name"` // Name is the name of the process.
	Node    string `xmlrpc:"node"` // Node is the nickname of the node that runs the process.

	// OtherAddresses holds the remaining addresses of a program whose address option lists more than one.
	OtherAddresses process.NameList `xmlrpc:"-"`
}

// withIPs returns the endpoint with its address replaced by the floating IP addresses of its program, if it has
// any.
func (e Endpoint) withIPs(ips []string) Endpoint {
	// Drop invalid addresses, because the list may come from another node.
	ips = slices.DeleteFunc(ips, func(text string) bool {
		_, err := netip.ParseAddr(text)
		return err != nil
	})
	if len(ips) > 0 {
		e.Address = ips[0]
		e.OtherAddresses = process.NewNameList(ips[1:]...)
	}
	return e
}

// Services maps each service that is configured on any node to its endpoints, sorted by node and process. It is
// read-only.
type Services map[string][]Endpoint

// Cluster is the source from which a Directory learns about other nodes.
type Cluster interface {
	View() *cluster.View
	// Addresses returns the IP addresses at which nodes are reached, by their identifiers.
	Addresses() map[string]netip.Addr
}

// Directory looks up the endpoints of services from memory. It takes the state of local processes directly from
// the process manager, so an endpoint disappears before its process gets the stop signal. It is safe for
// concurrent use.
type Directory struct {
	node           string // node is the nickname of this node.
	localProcesses func() []supervisor.Process
	cluster        Cluster // cluster is nil on a standalone daemon.
	// schedulerView returns the view with the replicated programs, which a standalone daemon has too.
	schedulerView func() *cluster.View

	// running maps the Namespecs of the local processes that can be endpoints to their fitness.
	running sync.Map
	// changes counts the changes of local processes. An increment invalidates the cached snapshot.
	changes atomic.Uint64
	buildMu sync.Mutex
	last    atomic.Pointer[cachedSnapshot]
}

// cachedSnapshot is a Snapshot with the inputs that it was built from. It is valid until one of the inputs
// changes.
type cachedSnapshot struct {
	changes       uint64
	view          *cluster.View
	schedulerView *cluster.View
	snapshot      *Snapshot
}

// New returns the Directory of a node. It reads the current state of the local processes, because some are
// already running after an in-place upgrade. The Directory learns of later changes through events, so New must
// be called before any process changes its state.
func New(
	node string, localProcesses func() []supervisor.Process, c Cluster, schedulerView func() *cluster.View,
) *Directory {
	d := &Directory{node: node, localProcesses: localProcesses, cluster: c, schedulerView: schedulerView}
	for _, p := range localProcesses() {
		d.updateProcess(&p.Info, p.Spec)
	}
	return d
}

// Heard updates the directory with an event of this node. It is called before the process's new state is
// visible elsewhere, and never blocks.
func (d *Directory) Heard(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		d.updateProcess(&ev.Info, ev.Spec)
	case event.HealthChanged:
		d.updateProcess(&ev.Info, ev.Spec)
	case event.ProcessLog, event.ProcessCommunication, event.RemoteCommunication, event.Tick:
	default: // Any other event may have added or removed programs.
		d.changes.Add(1)
	}
}

func (d *Directory) updateProcess(info *process.Info, spec *process.Spec) {
	if spec.Services == nil {
		return
	}
	if f := fitnessOf(info.State, info.Unhealthy.Reason == "", info.IsUnready); f != unfit {
		d.running.Store(info.Namespec(), f)
	} else {
		d.running.Delete(info.Namespec())
	}
	d.changes.Add(1)
}

// Services returns all services as far as this node knows them.
func (d *Directory) Services() Services { return d.Snapshot().Services }

// Snapshot returns the current endpoints of all services. The result is cached until a process or the cluster
// changes.
func (d *Directory) Snapshot() *Snapshot {
	if known, current := d.cached(); current {
		return known.snapshot
	}
	d.buildMu.Lock()
	defer d.buildMu.Unlock()
	a, current := d.cached()
	if !current {
		a.snapshot = d.buildSnapshot(a.view)
		a.snapshot.addReplicatedServices(a.schedulerView.Programs)
		d.last.Store(&a)
	}
	return a.snapshot
}

// cached returns the cached snapshot and true if it is still valid. Otherwise it returns the inputs for the
// next snapshot and false.
func (d *Directory) cached() (a cachedSnapshot, current bool) {
	a.changes = d.changes.Load()
	if d.cluster != nil {
		a.view = d.cluster.View()
	}
	a.schedulerView = d.schedulerView()
	last := d.last.Load()
	if last != nil && last.changes == a.changes && last.view == a.view && last.schedulerView == a.schedulerView {
		return *last, true
	}
	return a, false
}

// loopback is the address of a node without a cluster.
const loopback = "127.0.0.1"

func (d *Directory) buildSnapshot(v *cluster.View) *Snapshot {
	all := candidates{}
	s := &Snapshot{Address: loopback, Doubtful: map[string]bool{}}
	if v != nil {
		addresses := d.addresses(v)
		s.Address = cmp.Or(addresses[v.Self.Identifier], loopback)
		s.findUnresponsive(v)
		s.addPeers(all, v, addresses)
	}
	for _, p := range d.localProcesses() {
		if p.Spec.Services != nil {
			stored, _ := d.running.Load(p.Info.Namespec())
			f, _ := stored.(fitness) // A missing process is unfit.
			e := Endpoint{Address: s.Address, Name: p.Info.Namespec().String(), Node: d.node}
			all.add(p.Spec.Services, e.withIPs(process.IPs(p.Spec.Addresses)), f)
		}
	}
	s.Services = all.services()
	for _, list := range s.Services {
		slices.SortFunc(list, func(a, b Endpoint) int {
			return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Port, b.Port))
		})
	}
	return s
}

// addresses returns the IP address at which each node offers its services, keyed by node identifier.
func (d *Directory) addresses(v *cluster.View) map[string]string {
	all := map[string]string{}
	for identifier, addr := range d.cluster.Addresses() {
		all[identifier] = addr.String()
	}
	for _, n := range v.Instances {
		if _, err := netip.ParseAddr(n.ServiceAddress); err == nil {
			all[n.Identifier] = n.ServiceAddress
		}
	}
	return all
}

func (s *Snapshot) addPeers(all candidates, v *cluster.View, addresses map[string]string) {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			for _, at := range p.Infos {
				if at.Info.Services == "" || at.Identifier == v.Self.Identifier {
					continue
				}
				// The error is ignored: an invalid list from a peer yields no services.
				offered, _ := process.ParseServices(at.Info.Services, 0)
				n := v.Instance(at.Identifier)
				e := Endpoint{Address: addresses[at.Identifier], Name: p.Namespec.String(), Node: n.Nick}
				e = e.withIPs(at.Info.ServiceIPs.Names())
				f := unfit
				if isConnected(n) {
					f = fitnessOf(at.Info.State, at.Info.Unhealthy == "", at.Info.IsUnready)
				}
				if f != unfit && e.Address == "" { // Gossip has lost the peer, but the view does not show that yet.
					s.markUnresponsive(n.Nick)
					f = unfit
				}
				all.add(offered, e, f)
				if slices.Contains(s.Unheard, n.Nick) {
					for _, service := range offered {
						s.Doubtful[service.Name] = true
					}
				}
			}
		}
	}
}

// addReplicatedServices registers the services of replicated programs. Such a program has no process while its count
// is 0 or its only replica moves.
func (s *Snapshot) addReplicatedServices(programs []*cluster.ProgramView) {
	for _, p := range programs {
		for _, name := range p.Definition.Services {
			if _, isKnown := s.Services[name]; !isKnown {
				s.Services[name] = nil
			}
			// The view forgets the replicas of an unreachable peer as soon as they have another node.
			if len(s.Unheard) > 0 && p.Running < p.Desired {
				s.Doubtful[name] = true
			}
		}
	}
}
