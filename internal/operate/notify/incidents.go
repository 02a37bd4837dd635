package notify

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/timespec"
)

const (
	// quietTime is how long an incident must be known to be gone before it closes.
	quietTime = time.Minute
	// headStart is how long the other nodes wait, so that the most affected node can send a message first.
	headStart = 5 * time.Second
	// maxDeployWait is how long the failure of a program waits for the result of its deploy, which may explain it.
	maxDeployWait = time.Minute
	// deployResultTime is how long that result may take to arrive after the deploy has left the program.
	deployResultTime = 5 * time.Second
	// evidenceLag is how long the evidence of a failure may arrive after its state. maxEvidenceWait replaces it for
	// a node that is slow to report.
	evidenceLag     = 2 * time.Second
	maxEvidenceWait = 20 * time.Second
	// maxStages limits the stages of an incident that never closes.
	maxStages = 200
	// maxNotices limits the openings that wait for a receiver.
	maxNotices = 10_000
)

// An observation is what a node knows at one moment.
type observation struct {
	sightings []sighting
	// isKnown reports whether the lack of a sighting proves that an incident is gone.
	isKnown func(entry) bool
	// isDeploying reports whether a deploy is changing the app.
	isDeploying func(app string) bool
	// evidenceWait returns how long to wait for a node's evidence of a failure that was first seen at firstSeen.
	evidenceWait func(nick string, firstSeen time.Time) time.Duration
	// meetingEnd, unless zero, is the time until which doubted notices are held.
	meetingEnd time.Time
	// failed has the notices whose delivery has failed.
	failed map[stageID]bool
}

// A notice is the opening or the closing of an incident that has not been sent yet.
type notice struct {
	sighting
	// closes is the entry of the incident in a closing, and nil in an opening.
	closes *entry
	// firstSeen is the time of the first sighting, and due the time from which the notice may be sent.
	firstSeen, due time.Time
	// isConfirmed is set once the problem has lasted for its delay. It is then sent even if it disappears, unless
	// it becomes stale; see unsent.go.
	isConfirmed bool
	// mustLast is true if the problem deserves an alert only because it has lasted.
	mustLast bool
	// hadWitness is as in unsentIncident.
	hadWitness bool
	// isGone is true if the last observation did not have the problem.
	isGone bool
	// awaitsDeploy is set if the problem appeared during a deploy of its app.
	awaitsDeploy bool
	// isDeploying is true if that deploy was under way at the last observation.
	isDeploying bool
	// evidenceWait is how long the message is held back, because a node may still supply the evidence.
	evidenceWait time.Duration
}

// addEvidence completes the notice from a sighting that would not open the incident itself. A failed replica, for
// example, is only a warning while another node tries to start it.
func (n *notice) addEvidence(s sighting) {
	if s.problem.HasFailures && !n.problem.HasFailures {
		s.problem.Severity = n.problem.Severity
		n.problem, n.title, n.hasHeadline, n.evidenceNode = s.problem, s.title, s.hasHeadline, ""
	}
}

// isExplainedBy reports whether the notice is about a failure that was part of a deploy which failed at that time.
func (n *notice) isExplainedBy(deployFailedAt time.Time) bool {
	lag := deployFailedAt.Sub(n.firstSeen)
	return n.isProgramFailure && lag > -deployResultTime && (n.awaitsDeploy || lag < deployResultTime)
}

// incidents decides which openings and closings to send to a receiver. It uses no clock or I/O. Its methods are
// safe for concurrent use.
type incidents struct {
	self string // the nick of this node

	mu       sync.Mutex
	sent     ledger
	openings map[stageID]*notice
	unsent   map[string]*unsentIncident
	// listed has the keys of the incidents in the last list.
	listed map[string]bool
	// lastSeen has the time until which this node saw each open incident.
	lastSeen map[string]time.Time
	// quietSince has the unresolved incidents that are known to be gone.
	quietSince map[string]time.Time
	// meetingEnd is copied from the last observation.
	meetingEnd time.Time
}

// newIncidents continues from a stored ledger, which may be nil.
func newIncidents(self string, stored ledger) *incidents {
	in := &incidents{
		self:       self,
		sent:       ledger{},
		openings:   map[stageID]*notice{},
		unsent:     map[string]*unsentIncident{},
		lastSeen:   map[string]time.Time{},
		quietSince: map[string]time.Time{},
	}
	in.sent.merge(stored)
	return in
}

// observe updates the pending openings and the quiet times.
func (in *incidents) observe(o observation, now time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for key := range in.listed {
		in.lastSeen[key] = now
	}
	in.listed = map[string]bool{}
	in.meetingEnd = o.meetingEnd
	isPresent := map[stageID]bool{}
	for _, s := range o.sightings {
		in.lastSeen[s.key] = now
		delete(in.quietSince, s.key)
		if s.isListed {
			in.listed[s.key] = true
		}
		if !s.isSilent && !in.sent.covers(&s) && !isPresent[s.stageID] {
			isPresent[s.stageID] = true
			in.noteOpening(s, now)
		} else if n := in.openings[s.stageID]; n != nil && s.isSilent {
			n.addEvidence(s)
		}
	}
	failedAt := in.failedDeploys()
	for id, n := range in.openings {
		n.evidenceWait = 0
		if n.evidenceNode != "" {
			n.evidenceWait = o.evidenceWait(n.evidenceNode, n.firstSeen)
		}
		wasDeploying := n.isDeploying
		n.isDeploying = n.isProgramFailure && o.isDeploying(n.app())
		if (n.isDeploying || wasDeploying) && now.Sub(n.firstSeen) < maxDeployWait {
			n.awaitsDeploy = true
			n.due = timespec.Later(n.due, now.Add(deployResultTime))
		}
		n.isGone = !isPresent[id]
		if n.isGone && (!n.isConfirmed || n.isExplainedBy(failedAt[deployKey(n.app())])) {
			delete(in.openings, id)
		} else if in.isStale(n, o, now) {
			in.keepUnsent(n)
		}
	}
	in.updateUnsent()
	for key, e := range in.unresolved() {
		switch {
		case in.listed[key] || !o.isKnown(e):
			delete(in.quietSince, key)
		case in.quietSince[key].IsZero():
			in.quietSince[key] = now
		}
	}
	maps.DeleteFunc(in.lastSeen, func(_ string, at time.Time) bool { return now.Sub(at) > quietTime })
}

// noteOpening adds or updates the notice for a sighting that the receiver does not know.
func (in *incidents) noteOpening(s sighting, now time.Time) {
	n := in.openings[s.stageID]
	if n == nil {
		if len(in.openings) >= maxNotices {
			return
		}
		n = &notice{firstSeen: now}
		in.openings[s.stageID] = n
	}
	alarm := cmp.Or(n.alarm, s.alarm)
	if n.isDoubted && !in.meetingEnd.IsZero() { // The other nodes return one by one.
		s.isDoubted = s.problem.RestsOnAbsence()
	}
	losesEvidence := n.problem.HasFailures && !s.problem.HasFailures
	if (s.isListed || !n.isListed) && !losesEvidence {
		n.sighting = s
	}
	n.alarm = alarm
	if !n.isConfirmed {
		n.due = timespec.Later(n.firstSeen.Add(s.delay), s.notBefore)
		n.isConfirmed = !n.due.After(now)
		n.mustLast = s.delay > 0 || s.problem.Check == doctor.Degraded // Its alarm is recorded after a delay.
	}
}

// failedDeploys returns the time of the last failed deploy by the key of its incident.
func (in *incidents) failedDeploys() map[string]time.Time {
	times := map[string]time.Time{}
	for key, e := range in.sent {
		if e.Check == string(doctor.Deploy) {
			times[key] = e.Changed
		}
	}
	for _, n := range in.openings {
		if n.problem.Check == doctor.Deploy {
			times[n.key] = timespec.Later(times[n.key], n.firstSeen)
		}
	}
	return times
}

// isNews reports whether a sighting is new: it was not sent, and is not waiting to be sent.
func (in *incidents) isNews(s sighting) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return !in.sent.covers(&s) && in.openings[s.stageID] == nil
}

// hasUnknown reports whether an unresolved incident is neither listed nor known to be gone.
func (in *incidents) hasUnknown() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	for key := range in.unresolved() {
		if !in.listed[key] && in.quietSince[key].IsZero() {
			return true
		}
	}
	return false
}

// notices returns all pending openings and closings. The caller must hold mu.
func (in *incidents) notices() (all []notice) {
	isOpening := map[string]bool{}
	for _, n := range in.openings {
		held := *n
		held.due = timespec.Later(n.due, n.firstSeen.Add(n.evidenceWait))
		if n.isDoubted {
			held.due = timespec.Later(held.due, in.meetingEnd)
		}
		all = append(all, held)
		isOpening[n.key] = true
	}
	for key, e := range in.unresolved() {
		since, isQuiet := in.quietSince[key]
		if !isQuiet || isOpening[key] {
			continue
		}
		s := sighting{stageID: stageID{key: key}, owner: e.Sender}
		closing := notice{sighting: s, closes: &e, due: since.Add(quietTime), isConfirmed: true}
		if incident := in.unsent[key]; incident != nil {
			closing.isDoubted, closing.hadWitness = incident.isDoubted, incident.hadWitness
		}
		all = append(all, closing)
	}
	return all
}

// schedule returns when observe must be called although nothing has changed, and when this node should begin to gather
// a message. Each time is zero if nothing is pending.
func (in *incidents) schedule(now time.Time) (observeAt, sendAt time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, n := range in.notices() {
		if n.due.After(now) {
			observeAt = timespec.Earlier(observeAt, n.due)
		}
		switch {
		case !n.isConfirmed:
		case n.owner == in.self || n.alarm != nil:
			sendAt = timespec.Earlier(sendAt, n.due)
		default:
			sendAt = timespec.Earlier(sendAt, n.due.Add(headStart))
		}
	}
	return observeAt, sendAt
}

// due returns the notices that may be sent now, the most serious first.
func (in *incidents) due(now time.Time) []notice {
	in.mu.Lock()
	defer in.mu.Unlock()
	due := slices.DeleteFunc(in.notices(), func(n notice) bool { return !n.isConfirmed || n.due.After(now) })
	stages := map[string][]string{}
	for _, n := range due {
		if n.stage != "" {
			stages[n.key] = append(stages[n.key], n.stage)
		}
	}
	due = slices.DeleteFunc(due, func(n notice) bool { return n.isImpliedBy(stages[n.key]) })
	// An alarm can arrive before the list knows the stage of its incident. The message still needs that record.
	for i, n := range due {
		if replaced := in.openings[stageID{key: n.key}]; replaced != nil {
			due[i].alarm = cmp.Or(n.alarm, replaced.alarm)
		}
	}
	slices.SortFunc(due, func(a, b notice) int {
		return cmp.Or(doctor.Compare(a.problem, b.problem), cmp.Compare(a.key, b.key), cmp.Compare(a.stage, b.stage))
	})
	return due
}

// settle records that the notices need not be sent again.
func (in *incidents) settle(notices []notice, now time.Time) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, n := range notices {
		var e entry
		if n.closes == nil {
			e = in.openedBy(&n)
		}
		in.sent.set(n.key, e, now)
		in.forgetRecovery(n.key)
	}
	in.sent.prune()
	in.dropCovered()
}

// openedBy returns the entry that the incident has after an opening. The caller must hold mu.
func (in *incidents) openedBy(n *notice) entry {
	e := in.sent[n.key]
	e.IsOpen, e.Sender = true, in.self
	e.Name, e.Check, e.Title = n.problem.Name, string(n.problem.Check), cmp.Or(n.closingTitle(), e.Title)
	e.HasHeadline = n.hasHeadline
	e.Stages = withName(e.Stages[max(0, len(e.Stages)-maxStages):], n.stage)
	e.Witnesses = withName(e.Witnesses, n.witness)
	return e
}

// forgetRecovery drops the pending recovery message of an incident. The caller must hold mu.
func (in *incidents) forgetRecovery(key string) {
	delete(in.quietSince, key)
	delete(in.unsent, key)
}

// discard forgets the closings of unsent incidents without recording them as sent.
func (in *incidents) discard(notices []notice) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, n := range notices {
		in.forgetRecovery(n.key)
	}
}

// selectDoubted returns those of the keys for which this node has a doubted problem that it has not sent yet.
func (in *incidents) selectDoubted(keys []string) []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	isDoubted := map[string]bool{}
	for _, n := range in.openings {
		if n.isDoubted && n.isConfirmed {
			isDoubted[n.key] = true
		}
	}
	for key, incident := range in.unsent {
		isDoubted[key] = isDoubted[key] || incident.isDoubted
	}
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !isDoubted[key] })
}

// awaitsReceiver reports whether one of the notices is still pending, and waits for nothing but its delivery.
func (in *incidents) awaitsReceiver(ids map[stageID]bool, now time.Time) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.ContainsFunc(in.notices(), func(n notice) bool { return ids[n.stageID] && !n.due.After(now) })
}

// adopt merges the report of another node.
func (in *incidents) adopt(r report) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, key := range in.sent.merge(r.Ledger) {
		in.forgetRecovery(key)
	}
	for _, key := range r.Recent {
		delete(in.quietSince, key)
	}
	in.dropCovered()
}

func (in *incidents) dropCovered() {
	maps.DeleteFunc(in.openings, func(_ stageID, n *notice) bool { return in.sent.covers(&n.sighting) })
}

// ledger returns a copy of the ledger.
func (in *incidents) ledger() ledger {
	in.mu.Lock()
	defer in.mu.Unlock()
	return maps.Clone(in.sent)
}

// recent returns those of the incidents that have not been quiet on this node. It allows for the nodes noticing a
// recovery at slightly different times.
func (in *incidents) recent(keys []string, now time.Time) []string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return !in.listed[key] && now.Sub(in.lastSeen[key]) >= quietTime-headStart
	})
}

// resumeAfter returns the ID of the history record after which the next daemon must read, so that it finds the alarms
// that have not been sent. last is the ID of the last record that was observed.
func (in *incidents) resumeAfter(last int) int {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, n := range in.openings {
		if n.alarm != nil {
			last = min(last, n.alarm.ID-1)
		}
	}
	for _, incident := range in.unsent {
		if incident.alarmID != 0 {
			last = min(last, incident.alarmID-1)
		}
	}
	return last
}

// withName returns a list that includes name, unless name is empty. It does not modify its argument.
func withName(list []string, name string) []string {
	if name == "" || slices.Contains(list, name) {
		return list
	}
	return append(slices.Clip(list), name)
}
