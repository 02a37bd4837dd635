package dashboard

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node"
)

// Samples is the statistics history of a node.
type Samples struct {
	Period  float64 `json:"period"` // seconds
	MB      float64 `json:"mb"`     // total memory in MB, the base of the memory percentages
	Cores   int     `json:"cores"`  // number of cores that corresponds to 100% process CPU
	Samples []Stats `json:"samples"`
}

// serveStats responds with the samples of a host or of the named process. With the parameter latest, it sends
// one sample that covers the host and all processes.
func (d *Dashboard) serveStats(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	nodeID, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	var all Samples
	switch {
	case nodeID != d.current().Self.Identifier:
		resp, err := d.getFromPeer(r.Context(), nodeID, "stats", url.Values{
			"process": {q.Get("process")},
			"latest":  {q.Get("latest")},
		})
		if err == nil {
			defer resp.Body.Close()
			err = json.NewDecoder(io.LimitReader(resp.Body, maxPeerResponse)).Decode(&all)
		}
		if err != nil {
			writeError(w, http.StatusBadGateway, err.Error())
			return
		}
	case d.cfg.Statistics == nil:
		writeError(w, http.StatusNotFound, "there are no statistics")
		return
	default:
		all = d.localSamples(q.Get("process"), q.Get("latest") != "")
	}
	reader := accessFilterOf(r)
	for _, s := range all.Samples {
		maps.DeleteFunc(s.Processes, func(name string, _ [2]Cell) bool { return !reader.MayAccess(name) })
	}
	writeJSON(w, http.StatusOK, all)
}

func (d *Dashboard) localSamples(name string, latest bool) Samples {
	c := d.cfg.Statistics
	period := d.cfg.Period
	v := d.current()
	all := Samples{Period: period.Seconds(), MB: c.Memory() / (1 << 20), Cores: 1, Samples: []Stats{}}
	boot := now() - node.NewClock().Mono(time.Now())
	switch {
	case latest:
		s := newStats(v.Self.Identifier, now())
		if hosts := c.HostHistory(period); len(hosts) > 0 {
			s.fill(hosts[len(hosts)-1])
		}
		for _, p := range (scenario{renderer: renderer{view: v}}).allRunning(v.Self.Identifier) {
			if history, _ := c.ProcessHistory(p.Process, period); len(history.Points) > 0 {
				last := history.Points[len(history.Points)-1]
				s.Processes[p.Process] = [2]Cell{float64(last.CPU), float64(last.Mem)}
			}
		}
		all.Samples = append(all.Samples, *s)
	case name != "":
		history, _ := c.ProcessHistory(name, period)
		for _, p := range history.Points {
			s := newStats(v.Self.Identifier, boot+float64(p.NowMonotonic))
			s.Processes[name] = [2]Cell{float64(p.CPU), float64(p.Mem)}
			all.Samples = append(all.Samples, *s)
		}
	default:
		for _, h := range c.HostHistory(period) {
			s := newStats(v.Self.Identifier, boot+float64(h.NowMonotonic))
			s.fill(h)
			all.Samples = append(all.Samples, *s)
		}
	}
	if !d.cfg.Irix {
		all.Cores = c.Cores()
		for i := range all.Samples {
			all.Samples[i].scaleToAllCores(all.Cores)
		}
	}
	return all
}
