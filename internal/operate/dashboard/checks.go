package dashboard

import (
	"net/http"
	"net/url"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/process"
)

// Check is the result of one alive_check.
type Check struct {
	Time    float64 `json:"time"`
	Failure string  `json:"failure"` // empty if the check passed
}

// serveChecks responds with the latest health check results of a process on a node, oldest first.
func (d *Dashboard) serveChecks(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	nodeID, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	if nodeID != d.current().Self.Identifier {
		d.forward(w, r, nodeID, "checks", url.Values{"process": {q.Get("process")}})
		return
	}
	results, err := d.cfg.Supervisor.CheckResults(process.ParseNamespec(q.Get("process")))
	if err != nil {
		writeError(w, http.StatusNotFound, "there is no process "+q.Get("process"))
		return
	}
	checks := make([]Check, len(results))
	for i, a := range results {
		checks[i] = Check{Time: node.Wall(a.Time), Failure: a.Failure}
	}
	writeJSON(w, http.StatusOK, checks)
}
