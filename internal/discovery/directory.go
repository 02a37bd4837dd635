// Package discovery knows where the services of programs can be reached, on this node and in its cluster. It does no work until it is asked.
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

// Endpoint is a healthy RUNNING process that offers a service.
type Endpoint struct {
	Service string `xmlrpc:"service"`
	Address string `xmlrpc:"address"` // an IP address
	Port    int    `xmlrpc:"port"`
	Name    string `xmlrpc:"name"` // of the process
	Node    string `xmlrpc:"node"` // its nick

	// OtherAddresses are the further addresses of a program that has several in its option address.
	OtherAddresses process.NameList `xmlrpc:"-"`
}

// withIPs returns the endpoint at the moving addresses of its program, if it has any.
func (e Endpoint) withIPs(ips []string) Endpoint {
	ips = slices.DeleteFunc(ips, func(text string) bool { // They may come from a peer.
		_, err := netip.ParseAddr(text)
		return err != nil
	})
	if len(ips) > 0 {
		e.Address, e.OtherAddresses = ips[0], process.NewNameList(ips[1:]...)
	}
	return e
}

// Services has the endpoints of each service that a node has in its configuration, sorted by node and process. It is read-only.
type Services map[string][]Endpoint

// Cluster is what a Directory needs of a node in a cluster.
type Cluster interface {
	View() *cluster.View
	// Addresses returns the IP addresses at which nodes are reached, by their identifiers.
	Addresses() map[string]netip.Addr
}

// Directory answers from memory. It takes the processes of this node from their manager, which knows of a stop before the process gets its signal.
type Directory struct {
	node    string // the nick of this node
	own     func() []supervisor.Process
	cluster Cluster // nil for a node alone

	running sync.Map      // has the Namespec of each process of this node that is an endpoint
	changes atomic.Uint64 // of the processes of this node
	making  sync.Mutex
	last    atomic.Pointer[answer]
}

// answer holds as long as nothing that it was made from has changed.
type answer struct {
	changes  uint64
	view     *cluster.View
	snapshot *Snapshot
}

// New returns the Directory of a node, before its processes act. Some of them run already after an upgrade in place.
func New(node string, own func() []supervisor.Process, c Cluster) *Directory {
	d := &Directory{node: node, own: own, cluster: c}
	for _, p := range own() {
		d.note(&p.Info, p.Spec)
	}
	return d
}

// Heard takes an event of this node. It comes before the process shows the new state to others. Heard never waits.
func (d *Directory) Heard(ev event.Event) {
	switch ev := ev.(type) {
	case event.StateChanged:
		d.note(&ev.Info, ev.Spec)
	case event.HealthChanged:
		d.note(&ev.Info, ev.Spec)
	case event.ProcessLog, event.ProcessCommunication, event.RemoteCommunication, event.Tick:
	default: // programs may have come or gone
		d.changes.Add(1)
	}
}

func (d *Directory) note(info *process.Info, spec *process.Spec) {
	if spec.Services == nil {
		return
	}
	if info.State == process.Running && info.Unhealthy.Reason == "" {
		d.running.Store(info.Namespec(), true)
	} else {
		d.running.Delete(info.Namespec())
	}
	d.changes.Add(1)
}

// Services returns all services as far as this node knows them.
func (d *Directory) Services() Services { return d.Snapshot().Services }

// Snapshot returns what this node knows now.
func (d *Directory) Snapshot() *Snapshot {
	if known, current := d.known(); current {
		return known.snapshot
	}
	d.making.Lock()
	defer d.making.Unlock()
	a, current := d.known()
	if !current {
		a.snapshot = d.gather(a.view)
		d.last.Store(&a)
	}
	return a.snapshot
}

// known returns the last answer if it still holds, and else what the next one is made from.
func (d *Directory) known() (a answer, current bool) {
	a.changes = d.changes.Load()
	if d.cluster != nil {
		a.view = d.cluster.View()
	}
	if last := d.last.Load(); last != nil && last.changes == a.changes && last.view == a.view {
		return *last, true
	}
	return a, false
}

// loopback is the address of a node without a cluster.
const loopback = "127.0.0.1"

func (d *Directory) gather(v *cluster.View) *Snapshot {
	all := Services{}
	s := &Snapshot{Services: all, Address: loopback, Doubtful: map[string]bool{}}
	if v != nil {
		addresses := d.addresses(v)
		s.Address = cmp.Or(addresses[v.Self.Identifier], loopback)
		s.findUnheard(v)
		s.addPeers(v, addresses)
	}
	for _, p := range d.own() {
		if p.Spec.Services != nil {
			_, up := d.running.Load(p.Info.Namespec())
			e := Endpoint{Address: s.Address, Name: p.Info.Namespec().String(), Node: d.node}
			all.add(p.Spec.Services, e.withIPs(process.IPs(p.Spec.Addresses)), up)
		}
	}
	for _, list := range all {
		slices.SortFunc(list, func(a, b Endpoint) int {
			return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Port, b.Port))
		})
	}
	return s
}

// addresses returns the address of the services of each node, by its identifier.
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

func (s *Snapshot) addPeers(v *cluster.View, addresses map[string]string) {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			for _, at := range p.Infos {
				if at.Info.Services == "" || at.Identifier == v.Self.Identifier {
					continue
				}
				offered, _ := process.ParseServices(at.Info.Services, 0) // what a peer says wrongly is no service
				n := v.Instance(at.Identifier)
				e := Endpoint{Address: addresses[at.Identifier], Name: p.Namespec.String(), Node: n.Nick}
				e = e.withIPs(at.Info.ServiceIPs.Names())
				serves := isHeard(n) && at.Info.State == process.Running && at.Info.Unhealthy == ""
				s.Services.add(offered, e, serves && e.Address != "")
				if serves && e.Address == "" { // Gossip has lost the peer a moment before the view.
					s.markUnheard(n.Nick)
				}
				if slices.Contains(s.Unheard, n.Nick) {
					for _, service := range offered {
						s.Doubtful[service.Name] = true
					}
				}
			}
		}
	}
}

// add makes services known, and gives each of them an endpoint if the process is up.
func (s Services) add(offered []process.Service, e Endpoint, up bool) {
	for _, one := range offered {
		list := s[one.Name]
		e.Service = one.Name
		e.Port = one.Port
		if up {
			list = append(list, e)
		}
		s[one.Name] = list
	}
}
