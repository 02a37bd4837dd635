package dashboard

import (
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	records "github.com/supvisors/supvisors/internal/state/history"
)

// maxActivity is the largest number of events in an Activity.
const maxActivity = 2000

// Activity is the part of the history that the overview summarizes, and that charts and logs mark.
type Activity struct {
	Events      []ActivityEvent `json:"events"`     // oldest first
	IsTruncated bool            `json:"truncated"`  // set if older events may be missing
	UTCOffset   int             `json:"utc_offset"` // of the responding node's time zone, in seconds
	Missing     []string        `json:"missing"`    // the nodes that are down, whose records are not included
}

// ActivityEvent is an entry of the history with its class.
type ActivityEvent struct {
	Entry
	// Class is deploy (any roll-out; see Entry.Subject), lost (a node), memory (a stop by memory_restart), restart
	// (after an exit), or start.
	Class string `json:"class"`
}

// classify returns the ActivityEvent.Class of an entry, or "" if the entry is no part of an Activity.
func classify(e *Entry) string {
	switch {
	case e.endsRollout():
		return "deploy"
	case e.Event == records.EventNodeLost, e.Kind == "node" && e.Level == "bad":
		return "lost"
	case e.Event == records.EventMemoryRestart:
		return "memory"
	case e.Event == records.EventRestart:
		return "restart"
	case e.State == "STARTING" && e.Event != records.EventScheduledStart:
		return "start"
	}
	return ""
}

// serveActivity responds with the Activity that passes the filter in the query. Plain starts are left out unless the
// query has "starts".
func (d *Dashboard) serveActivity(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	f, err := d.parseFilter(q)
	if err != nil {
		writeError(w, http.StatusBadRequest, err.Error())
		return
	}
	f.keep = func(e *Entry) bool {
		class := classify(e)
		isHiddenStart := class == "start" && !q.Has("starts")
		return class != "" && !isHiddenStart
	}
	missing := []string{}
	for _, n := range d.current().Instances {
		if n.State != cluster.InstanceRunning {
			missing = append(missing, n.Identifier)
		}
	}
	entries, err := d.timeline(r.Context(), f, maxActivity)
	if err != nil {
		writeError(w, http.StatusBadGateway, faultText(err))
		return
	}
	_, offset := time.Now().Zone()
	activity := Activity{
		Events:      []ActivityEvent{},
		IsTruncated: len(entries) == maxActivity,
		UTCOffset:   offset,
		Missing:     missing,
	}
	for _, e := range entries {
		event := ActivityEvent{Entry: e, Class: classify(&e)}
		if e.endsRollout() {
			event.Text = e.Outcome
		}
		activity.Events = append(activity.Events, event)
	}
	writeJSON(w, http.StatusOK, activity)
}
