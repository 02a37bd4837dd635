package dashboard

import (
	"encoding/json"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
)

// gauges merges statistics messages into one pending sample per node.
type gauges struct {
	changed chan struct{} // signaled when there are samples to publish
	wanted  atomic.Bool   // set while any page displays statistics
	change  chan struct{} // signaled when wanted has changed
	irix    bool

	mu      sync.Mutex
	pending map[string]*Stats
	hosts   recent.Map[string, stats.HostSample] // the latest host sample of each node
}

func newGauges(irix bool) *gauges {
	return &gauges{
		irix:    irix,
		changed: make(chan struct{}, 1),
		change:  make(chan struct{}, 1),
		pending: map[string]*Stats{},
	}
}

// Wants reports whether any open page needs the statistics messages with this header.
func (d *Dashboard) Wants(header string) bool {
	return (header == "hstats" || header == "pstats") && d.stats.wanted.Load()
}

// Demand returns a channel that is signaled when the result of Wants changes. It supports only one receiver.
func (d *Dashboard) Demand() <-chan struct{} { return d.stats.change }

// updateDemand recomputes whether any client has subscribed to statistics.
func (g *gauges) updateDemand(s *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	wanted := false
	for _, c := range s.all {
		wanted = wanted || c.wantsAny()
	}
	if g.wanted.Swap(wanted) != wanted {
		wakeup.Send(g.change)
	}
}

// Publish accepts a statistics message and ignores all other messages. The body is valid only during the call.
func (d *Dashboard) Publish(header string, body []byte) {
	if !d.Wants(header) {
		return
	}
	g := d.stats
	switch header {
	case "hstats":
		var h stats.HostSample
		if json.Unmarshal(body, &h) == nil {
			g.host(h)
		}
	case "pstats":
		var p stats.ProcessSample
		if json.Unmarshal(body, &p) == nil {
			g.process(p)
		}
	}
	wakeup.Send(g.changed)
}

// pendingSample returns the pending sample of a node, creating it if necessary. The caller holds g.mu.
func (g *gauges) pendingSample(node string) *Stats {
	s := g.pending[node]
	if s == nil {
		s = newStats(node, float64(time.Now().UnixMilli())/1e3)
		g.pending[node] = s
	}
	return s
}

func newStats(node string, at float64) *Stats {
	return &Stats{
		Node:      node,
		Time:      at,
		CPU:       []float64{},
		Processes: map[string][2]Cell{},
		Network:   map[string][2]Cell{},
		Disk:      map[string][2]Cell{},
		Usage:     map[string]Cell{},
	}
}

func (g *gauges) host(h stats.HostSample) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pendingSample(h.Identifier)
	g.hosts.Store(h.Identifier, h)
}

// fill copies the host statistics from h into s.
func (s *Stats) fill(h stats.HostSample) {
	s.Memory = float64(h.Mem)
	for _, cpu := range h.CPU {
		s.CPU = append(s.CPU, float64(cpu))
	}
	for name, io := range h.NetIO {
		s.Network[name] = [2]Cell{float64(io[0]), float64(io[1])}
	}
	for name, io := range h.DiskIO {
		s.Disk[name] = [2]Cell{float64(io[0]), float64(io[1])}
	}
	for name, used := range h.DiskUsage {
		s.Usage[name] = float64(used)
	}
}

// scaleToAllCores converts the CPU load of the processes from percent of one core to percent of all cores.
func (s *Stats) scaleToAllCores(cores int) {
	for name, load := range s.Processes {
		load[0] = float64(stats.Solaris(stats.Float(load[0]), cores))
		s.Processes[name] = load
	}
}

func (g *gauges) process(p stats.ProcessSample) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.pendingSample(p.Identifier).Processes[process.ParseNamespec(p.Namespec).String()] = [2]Cell{float64(p.CPU),
		float64(p.Mem)}
}

// take returns the pending samples, sorted by node, and clears them.
func (g *gauges) take() (all []Stats) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.pending {
		s.fill(g.hosts.Get(s.Node))
		if !g.irix {
			s.scaleToAllCores(len(s.CPU) - 1)
		}
		all = append(all, *s)
	}
	clear(g.pending)
	sort.Slice(all, func(i, j int) bool { return all[i].Node < all[j].Node })
	return all
}
