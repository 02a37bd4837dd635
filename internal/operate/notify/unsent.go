package notify

import (
	"maps"
	"time"
)

// A queued alert is not sent if its problem has ended in the meantime. The receiver then gets only the recovery
// message of the incident, which says what has happened.

// An unsentIncident has ended before its alert could be sent.
type unsentIncident struct {
	entry
	// alarmID is the ID of its history record, or 0.
	alarmID int
	// isDoubted is as in sighting. hadWitness is true once a peer has proved that this node was cut off.
	isDoubted, hadWitness bool
}

// isStale reports whether a confirmed opening must not be sent any more. A problem that had to last, or that only the
// isolation of this node may have caused, is stale as soon as it is gone. A failure is news however brief it was, so it
// is stale only if its delivery has been failing until its recovery message is due. The caller must hold mu.
func (in *incidents) isStale(n *notice, o observation, now time.Time) bool {
	if !n.isGone || !n.isListed && in.listed[n.key] { // An alarm is sighted once, but the list shows its incident.
		return false
	}
	if n.mustLast || n.isDoubted {
		return true
	}
	isQuiet := now.Sub(in.lastSeen[n.key]) >= quietTime && o.isKnown(in.openedBy(n))
	return o.failed[n.stageID] && isQuiet && n.closingTitle() != ""
}

// keepUnsent replaces a stale opening with the recovery message of its incident. The caller must hold mu.
func (in *incidents) keepUnsent(n *notice) {
	delete(in.openings, n.stageID)
	if len(in.unsent) >= maxNotices {
		return
	}
	incident := &unsentIncident{entry: in.openedBy(n), isDoubted: n.isDoubted}
	if n.alarm != nil {
		incident.alarmID = n.alarm.ID
	}
	in.unsent[n.key] = incident
}

// updateUnsent forgets the incidents that are open in the ledger, and so get a recovery message anyway. The caller must
// hold mu.
func (in *incidents) updateUnsent() {
	for key, incident := range in.unsent {
		incident.hadWitness = incident.hadWitness || !in.meetingEnd.IsZero()
		if in.sent[key].IsOpen {
			delete(in.unsent, key)
		}
	}
}

// unresolved returns the incidents that still need a recovery message. The caller must hold mu.
func (in *incidents) unresolved() ledger {
	all := maps.Clone(in.sent)
	maps.DeleteFunc(all, func(_ string, e entry) bool { return !e.IsOpen })
	for key, incident := range in.unsent {
		all[key] = incident.entry
	}
	return all
}
