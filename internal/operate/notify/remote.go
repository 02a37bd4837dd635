package notify

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

// A failure on another node can end before the next list of problems is collected, and that node may not have the
// notification receiver in its configuration. The facts in the cluster's view still record such a failure.

// remoteFailures collects the failures on other nodes from those facts.
type remoteFailures struct {
	lastFact uint64
	pending  []doctor.Problem
	// alarms has the records that the Master has sent for failures that produce no cluster.Fact.
	alarms []history.Record
}

// read adds the failures among the new facts of a view, which is nil on a standalone daemon.
func (r *remoteFailures) read(v *cluster.View, section config.Notify) {
	if v == nil {
		return
	}
	for _, f := range v.UnreadFacts(&r.lastFact) {
		if f.Kind != cluster.ProcessChanged || f.Node.Identifier == v.Self.Identifier {
			continue
		}
		p, isFailure := doctor.NewFailure(v, f)
		if isFailure && (slices.Contains(section.When, string(p.Check)) || f.Is.Job && p.Check == doctor.Exited) {
			r.pending = append(r.pending, p)
		}
	}
}

// addTo moves the pending failures that concern a receiver into an observation.
func (r *remoteFailures) addTo(o *observation, s *situation, section config.Notify) {
	for _, p := range r.pending {
		one := s.ofProblem(p)
		one.delay, one.owner = 0, "" // A node that has the failure in its history gets the head start.
		isCovered := slices.ContainsFunc(o.sightings, func(other sighting) bool {
			return other.stageID == one.stageID && !other.isSilent && other.delay == 0
		})
		if concerns(section, &one) && !isCovered {
			o.sightings = slices.Insert(o.sightings, 0, one) // The first sighting of a stage decides its delay.
		}
	}
	for _, record := range r.alarms {
		one := s.ofAlarm(record)
		one.alarm, one.owner = nil, "" // The record is not in the history of this node.
		o.sightings = append(o.sightings, one)
	}
	r.pending, r.alarms = nil, nil
}

// maxMasterAlarms limits the alarms of the Master that wait while an announcer is sending.
const maxMasterAlarms = 16

// serveAlarm handles clusternode.AlarmPath. If the Master has the same receiver, their ledger prevents a second message.
func (p *Part) serveAlarm(w http.ResponseWriter, r *http.Request) {
	var record history.Record
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxPeerBytes)).Decode(&record); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	status := http.StatusNoContent
	for _, receiver := range *p.receivers.Load() {
		if !receiver.FollowsProblems || receiver.Groups != nil || !slices.Contains(receiver.When, record.Alarm) {
			continue
		}
		select {
		case receiver.masterAlarms <- record:
		default:
			status = http.StatusServiceUnavailable
		}
	}
	w.WriteHeader(status)
}
