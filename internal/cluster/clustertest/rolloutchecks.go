package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// reportDelay is the longest time that the report of a process failure may take to reach the Master.
const reportDelay = 100 * time.Millisecond

// desiredState is the state that the user last requested for a process. By default, the rules want every
// process to run.
type desiredState int

const (
	desiredRunning desiredState = iota
	desiredStopped
	// desiredUnknown means that the user's request is still in progress or has failed.
	desiredUnknown
)

// rolloutModel is the reference model of a Rollouts scenario. It is maintained independently of the cores under
// test.
type rolloutModel struct {
	desired   map[string]desiredState
	spawnedAs map[*child]*version
	wasUp     map[*child]bool
	// noticedBy holds, for each process, the time by which the Master must know of its latest failure.
	noticedBy map[string]time.Duration
	// lostWith maps a process to the node whose loss ended it. The entry is removed when the process starts
	// again.
	lostWith map[string]string
	// ended identifies the latest roll-out that has ended.
	ended rollout.ID
}

func newRolloutModel() rolloutModel {
	return rolloutModel{
		desired:   map[string]desiredState{},
		spawnedAs: map[*child]*version{},
		wasUp:     map[*child]bool{},
		lostWith:  map[string]string{},
		noticedBy: map[string]time.Duration{},
	}
}

// observeChildren records newly failed children in the model.
func (s *rolloutRun) observeChildren() {
	for _, d := range s.drivers {
		for _, ch := range d.procs {
			if s.wasUp[ch] && ch.hasFailed() {
				s.wasUp[ch] = false
				s.noticedBy[ch.name()] = s.now + reportDelay
			}
		}
	}
}

// checkSpawn checks that no process runs twice, and that no process starts after a user has stopped it.
func (s *rolloutRun) checkSpawn(n *Node, ch *child, v *version) {
	s.spawnedAs[ch] = v
	s.wasUp[ch] = true
	delete(s.lostWith, ch.name())
	if up := s.nodesRunning(ch.name()); len(up) > 1 && !s.crossesStart(ch.info.Namespec(), ch.starter, ch.info.Origin) {
		s.violate("%s runs twice, on %v", ch.name(), up)
	}
	if s.desired[ch.name()] == desiredStopped {
		s.violate("%s starts %s, which a user has stopped", n.label, ch.name())
	}
}

// observeRollout checks, when a roll-out ends successfully, that all desired processes run the new version. It
// tolerates only failures that the Master cannot know of yet, because the report is still in transit or the
// loss of the node has not been detected.
func (s *rolloutRun) observeRollout(d *rolloutDriver) {
	r := &d.latest
	if !r.Phase.Ended() || r.ID.Serial <= s.ended.Serial {
		return
	}
	s.ended = r.ID
	s.logf(d.Node, "ends the roll-out as %s: %q", r.State(), append([]string{r.Reason, r.RollbackErrors}, r.Failing...))
	if r.State() != rollout.Done.State() {
		return
	}
	s.observeChildren()
	v := s.versions[r.To.Sum]
	for _, name := range v.names {
		up := s.nodesRunning(name)
		isUnnoticed := s.now <= s.noticedBy[name] || slices.Contains(d.peers, s.lostWith[name])
		if len(up) == 0 && s.desired[name] == desiredRunning && !isUnnoticed {
			s.violate("the roll-out of %s is done, but %s does not run", v.sum, name)
		}
		for _, nick := range up {
			// A node that was down when the roll-out started does not take part. checkIdle verifies later that
			// the node catches up.
			if slices.Contains(r.Nodes, nick) {
				s.checkVersion(s.Node(nick), name, v)
			}
		}
	}
}

func (s *rolloutRun) checkVersion(n *Node, name string, want *version) {
	if got := s.spawnedAs[n.find(process.ParseNamespec(name))]; got != want {
		s.violate("%s on %s runs version %q, want %q", name, n.label, got.sum, want.sum)
	}
}

// checkIdle checks that the roll-out has ended, that only the complete version runs, and that each node lists
// exactly those desired processes as missing that do not run.
func (s *rolloutRun) checkIdle() {
	if err := s.CheckSettled(); err != nil {
		s.violate("%v", err)
		return
	}
	for _, d := range s.drivers {
		if !d.latest.Phase.Ended() {
			s.violate("the roll-out does not end on %s: %+v", d.label, d.latest)
		}
		complete := s.versions[d.latest.Complete().Sum]
		missing := d.core.View().Missing()
		for _, name := range shopNames {
			up := s.nodesRunning(name)
			if slices.Contains(up, d.label) {
				s.checkVersion(d.Node, name, complete)
			}
			isMissing := slices.Contains(complete.names, name) && len(up) == 0 && s.desired[name] != desiredStopped
			isListed := slices.ContainsFunc(missing, func(m cluster.Missing) bool {
				return m.Process.String() == name && !m.Repairing
			})
			if isListed != isMissing && (isListed || s.desired[name] != desiredUnknown) {
				s.violate("%s lists %s as missing: got %t, want %t", d.label, name, isListed, isMissing)
			}
		}
	}
}
