package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

// newsTime is how long the news of a failure may take to reach the Master.
const newsTime = 100 * time.Millisecond

// wish is what the user last asked of a process. The rules want all processes to run.
type wish int

const (
	wishRun wish = iota
	wishStop
	wishUnknown // The request is still in progress, or has failed.
)

// rolloutModel is what a Rollouts story knows without asking the cores.
type rolloutModel struct {
	wishes    map[string]wish
	spawnedAs map[*child]*version
	wasUp     map[*child]bool
	// noticedBy is when the Master can know of the latest failure of a process.
	noticedBy map[string]time.Duration
	// lostWith names the node whose loss has ended a process, until the process starts again.
	lostWith map[string]string
	ended    rollout.ID // the latest roll-out that has ended
}

func newRolloutModel() rolloutModel {
	return rolloutModel{
		wishes:    map[string]wish{},
		spawnedAs: map[*child]*version{},
		wasUp:     map[*child]bool{},
		lostWith:  map[string]string{},
		noticedBy: map[string]time.Duration{},
	}
}

// observeChildren notes the failures of children.
func (s *rolloutStory) observeChildren() {
	for _, d := range s.drivers {
		for _, ch := range d.procs {
			if s.wasUp[ch] && ch.hasFailed() {
				s.wasUp[ch], s.noticedBy[ch.name()] = false, s.now+newsTime
			}
		}
	}
}

// checkSpawn checks that nothing runs twice, and that nothing starts which a user has stopped.
func (s *rolloutStory) checkSpawn(n *Node, ch *child, v *version) {
	s.spawnedAs[ch], s.wasUp[ch] = v, true
	delete(s.lostWith, ch.name())
	if up := s.running(ch.name()); len(up) > 1 {
		s.violate("%s runs twice, on %v", ch.name(), up)
	}
	if s.wishes[ch.name()] == wishStop {
		s.violate("%s starts %s, which a user has stopped", n.label, ch.name())
	}
}

// observeRollout checks, when a roll-out ends as done, that the desired processes run the new version. The only excuse
// is a failure that the Master cannot know yet: its news is on the way, or the loss of its node is not yet detected.
func (s *rolloutStory) observeRollout(d *rolloutDriver) {
	r := &d.latest
	if !r.Phase.Ended() || r.ID.Serial <= s.ended.Serial {
		return
	}
	s.ended = r.ID
	s.tell(d.Node, "ends the roll-out as %s: %q", r.State(), append([]string{r.Text, r.Stuck}, r.Failing...))
	if r.State() != rollout.Done.State() {
		return
	}
	s.observeChildren()
	v := s.versions[r.To.Sum]
	for _, name := range v.names {
		up := s.running(name)
		isUnnoticed := s.now <= s.noticedBy[name] || slices.Contains(d.peers, s.lostWith[name])
		if len(up) == 0 && s.wishes[name] == wishRun && !isUnnoticed {
			s.violate("the roll-out of %s is done, but %s does not run", v.sum, name)
		}
		for _, nick := range up {
			// A node that was down when the roll-out began takes no part in it. checkRest sees that it catches up.
			if slices.Contains(r.Nodes, nick) {
				s.checkVersion(s.Node(nick), name, v)
			}
		}
	}
}

func (s *rolloutStory) checkVersion(n *Node, name string, want *version) {
	if got := s.spawnedAs[n.find(process.ParseNamespec(name))]; got != want {
		s.violate("%s on %s runs version %q, want %q", name, n.label, got.sum, want.sum)
	}
}

// checkRest checks that the roll-out has ended, that only the complete version runs, and that each node lists exactly
// the desired processes that do not run.
func (s *rolloutStory) checkRest() {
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
			up := s.running(name)
			if slices.Contains(up, d.label) {
				s.checkVersion(d.Node, name, complete)
			}
			isMissing := slices.Contains(complete.names, name) && len(up) == 0 && s.wishes[name] != wishStop
			isListed := slices.ContainsFunc(missing, func(m cluster.Missing) bool {
				return m.Process.String() == name && !m.Repairing
			})
			if isListed != isMissing && (isListed || s.wishes[name] != wishUnknown) {
				s.violate("%s lists %s as missing: got %t, want %t", d.label, name, isListed, isMissing)
			}
		}
	}
}
