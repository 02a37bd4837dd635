package dashboard

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/state/history/usage"
	"github.com/supvisors/supvisors/rpc"
)

// maxCompared is how many programs one request may name.
const maxCompared = 100

// usageTimeout is how long a request waits while the file of the usage is being written.
const usageTimeout = 5 * time.Second

// Usage is the resource usage history of a host and some of its programs. A program CPU load of 100%
// corresponds to Cores cores.
type Usage struct {
	usage.History
	Cores int `json:"cores"`
}

// serveUsage responds with the recent resource usage of a node's host and of the named processes, programs and apps.
func (d *Dashboard) serveUsage(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	nodeID, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	names := rpc.SplitList(q.Get("process"))
	seconds, err := strconv.Atoi(q.Get("seconds"))
	switch {
	case err != nil || seconds <= 0:
		writeError(w, http.StatusBadRequest, fmt.Sprintf("seconds: %q is not a number of seconds", q.Get("seconds")))
		return
	case len(names) > maxCompared:
		writeError(w, http.StatusBadRequest, fmt.Sprintf("no more than %d processes can be compared", maxCompared))
		return
	case nodeID != d.current().Self.Identifier:
		d.forward(w, r, nodeID, "usage", url.Values{"process": {q.Get("process")}, "seconds": {q.Get("seconds")}})
		return
	case d.cfg.Usage == nil:
		writeError(w, http.StatusNotFound, "no usage is recorded, because history=false is set in [supervisord]")
		return
	}
	ctx, cancel := transit.WithTimeout(r.Context(), usageTimeout)
	defer cancel()
	h, err := d.cfg.Usage.Read(ctx, names, time.Duration(min(seconds, 1e6))*time.Second)
	if err != nil {
		writeError(w, http.StatusServiceUnavailable,
			"the usage cannot be read: the disk of the state folder does not respond")
		return
	}
	user := caller.From(r.Context())
	maps.DeleteFunc(h.Programs, func(name string, _ usage.Series) bool { return !user.MayAccess(name) })
	writeJSON(w, http.StatusOK, d.scaleUsage(h))
}

// scaleUsage converts CPU loads to percent of all cores, unless stats_irix_mode selects percent of one core.
func (d *Dashboard) scaleUsage(h usage.History) Usage {
	if d.cfg.Statistics == nil || d.cfg.Irix {
		return Usage{History: h, Cores: 1}
	}
	cores := max(1, d.cfg.Statistics.Cores())
	for _, s := range h.Programs {
		for i, cpu := range s.CPU {
			if cpu > 0 {
				s.CPU[i] = cpu / float64(cores)
				s.PeakCPU[i] /= float64(cores)
			}
		}
	}
	return Usage{History: h, Cores: cores}
}

// markRemoteProcesses informs the usage recorder of processes that run only on other nodes, so that it does not
// count them as down.
func (d *Dashboard) markRemoteProcesses(before, v *cluster.View) {
	if d.cfg.Usage == nil {
		return
	}
	for was, app := range cluster.DiffSorted(before.Applications, v.Applications, byName) {
		if app == nil {
			continue
		}
		for _, p := range cluster.DiffSorted(cmp.Or(was, &cluster.ApplicationView{}).Processes, app.Processes,
			byProcess) {
			if p != nil && len(p.Running) > 0 && !slices.Contains(p.Running, v.Self.Identifier) {
				d.cfg.Usage.MarkRunningElsewhere(p.Namespec)
			}
		}
	}
}
