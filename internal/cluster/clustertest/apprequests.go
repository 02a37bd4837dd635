package clustertest

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// This file sends the users' requests about an app, and models what the users expect of them.

// appModel is what the users know about the app, independently of the cores.
type appModel struct {
	inUse rollout.Version
	// kept lists the versions that a rollback can return to.
	kept     []rollout.Version
	byNumber map[int]*appVersion
	// last identifies the latest roll-out that a Master has accepted.
	last   rollout.ID
	scales map[string]appScale
	// stops holds the last start (false) or stop (true) by the name of a program or a replica.
	stops map[string]bool
}

// appScale is a count that a user has set while the replicas option had the value configured.
type appScale struct{ count, configured int }

func newAppModel() appModel {
	return appModel{byNumber: map[int]*appVersion{0: {}}, scales: map[string]appScale{}, stops: map[string]bool{}}
}

func (m *appModel) content() *appVersion { return m.byNumber[m.inUse.Number] }

func (m *appModel) count(p process.ReplicatedProgram) int {
	if scale, ok := m.scales[p.Program]; ok {
		return scale.count
	}
	return p.Count
}

func (m *appModel) isStopped(program, replica string) bool {
	if isStopped, ok := m.stops[replica]; ok {
		return isStopped
	}
	return m.stops[program]
}

// desired returns the names of the replicas that should run. For replicas=all, one name stands for all nodes.
func (m *appModel) desired(p process.ReplicatedProgram) (names []string) {
	count := m.count(p)
	if p.IsOnAllNodes {
		count = 1
	}
	for index := range count {
		if name := p.ReplicaName(p.Program, index); !m.isStopped(p.Program, name) {
			names = append(names, name)
		}
	}
	return names
}

// forgetStops returns the replicas with the numbers from first to end-1 to the state of their program.
func (m *appModel) forgetStops(program string, first, end int) {
	for index := first; index < end; index++ {
		delete(m.stops, process.ReplicaOptions{}.ReplicaName(program, index))
	}
}

// after returns the model that applies once a roll-out has been committed.
func (m *appModel) after(r *rollout.Rollout) appModel {
	next := *m
	next.inUse = r.To
	next.kept = append(slices.Clip(m.kept), r.To)
	next.scales = maps.Clone(m.scales)
	if r.IsRemoval() {
		next.kept = nil
		next.stops = map[string]bool{}
		clear(next.scales)
	}
	for _, p := range next.content().programs {
		scale, ok := m.scales[p.Program]
		if ok && !p.IsOnAllNodes && (scale.configured == p.Count || r.ReusesVersion && scale.count >= p.Count) {
			next.scales[p.Program] = appScale{count: scale.count, configured: p.Count}
		} else {
			delete(next.scales, p.Program)
		}
	}
	return next
}

// operate scales, stops and starts programs and replicas, one request at a time.
func (s *appStory) operate(r *routine) {
	m := &s.model
	if m.inUse.Number == 0 {
		return
	}
	for range s.choices.IntN("requests", 3) {
		p := storytest.Element(s.choices, "program", m.content().programs...)
		s.round.beforeRequest = &appModel{stops: maps.Clone(m.stops)}
		var request cluster.Request
		if p.IsOnAllNodes || m.count(p) > 0 && s.choices.OneIn("request is no scale", 2) {
			request = s.drawControl(p)
		} else {
			request = s.drawScale(p)
		}
		if err := s.pickDriver().ask(r, request); err != nil {
			s.violate("%+v fails: %v", request, err)
		}
		s.round.beforeRequest = nil
		r.sleep(restTime)
	}
}

func (s *appStory) drawScale(p process.ReplicatedProgram) cluster.Scale {
	m := &s.model
	count := s.choices.IntN("scale to", maxCount+1)
	m.forgetStops(p.Program, min(count, m.count(p)), max(count, m.count(p)))
	m.scales[p.Program] = appScale{count: count, configured: p.Count}
	return cluster.Scale{Counts: []cluster.ReplicaCount{{Program: p.Name(), Count: count}}}
}

func (s *appStory) drawControl(p process.ReplicatedProgram) cluster.ControlReplicas {
	m := &s.model
	name := p.Name()
	if p.IsOnAllNodes || s.choices.OneIn("whole program", 3) {
		m.forgetStops(p.Program, 0, maxCount)
	} else {
		name.Process = p.ReplicaName(p.Program, s.choices.IntN("replica", m.count(p)))
	}
	verb := storytest.Value(s.choices, "verb", cluster.VerbStop, cluster.VerbStop, cluster.VerbStart)
	m.stops[name.Process] = verb == cluster.VerbStop
	return cluster.ControlReplicas{Verb: verb, Names: []process.Namespec{name}, Wait: true}
}

// drawVersion returns a new version, which may add, change and remove programs, and may have a flaw.
func (s *appStory) drawVersion() rollout.Version {
	v := &appVersion{}
	web := storytest.Value(s.choices, "web name", "web", "web", "web", "www")
	for _, name := range []string{web, "worker"}[:1+s.choices.IntN("extra programs", 2)] {
		p := process.ReplicatedProgram{Group: s.subject.Name(), Program: name}
		switch old := s.model.content().find(name); {
		case old != nil && s.choices.OneIn("program is unchanged", 2):
			p = *old
		case s.choices.OneIn("on all nodes", 8):
			p.IsOnAllNodes = true
		default:
			p.Count = 1 + s.choices.IntN("extra replicas", 4)
		}
		v.programs = append(v.programs, p)
	}
	if s.choices.OneIn("version is flawed", 3) {
		v.flawed = storytest.Element(s.choices, "flawed program", v.programs...).Program
		v.crashesAfter = storytest.Value(s.choices, "crashes after", 0,
			s.chooseTime("crash time", time.Millisecond, rolloutSoak/2))
	}
	sum := fmt.Sprint("v", len(s.versions))
	s.versions[sum] = v
	return rollout.Version{Sum: sum}
}

// drawRollout returns the request for a deploy, a rollback or an undeploy, without its nodes.
func (s *appStory) drawRollout() rollout.Request {
	m := &s.model
	request := rollout.Request{Subject: s.subject, Soak: rolloutSoak}
	request.Parallel = storytest.Value(s.choices, "parallel", 1, 1, 1, 2)
	earlier := slices.DeleteFunc(slices.Clone(m.kept), m.inUse.Is)
	switch kind := s.choices.IntN("kind of roll-out", 10); {
	case kind == 0 && m.inUse.Number > 0:
		request.ReusesVersion = true
		request.IsAllAtOnce = true
	case kind < 5 && len(earlier) > 0:
		request.ReusesVersion = true
		request.To = storytest.Element(s.choices, "earlier version", earlier...)
		if v := s.versions[request.To.Sum]; s.choices.OneIn("earlier version fails", 4) {
			v.flawed = v.programs[0].Program // A migration has broken the old code.
		}
	default:
		request.To = s.drawVersion()
		request.IsAllAtOnce = m.inUse.Number == 0
	}
	request.IsFinal = request.ReusesVersion
	return request
}

// rollOut requests a random roll-out until a Master that knows the previous one accepts it.
func (s *appStory) rollOut(r *routine) {
	request := s.drawRollout()
	r.sleep(2 * time.Second)
	s.noteRunning()
	for {
		for _, d := range s.liveDrivers() {
			if d.rollouts.IsActiveMaster() && d.latest.ID == s.model.last && s.begin(d, request) == nil {
				return
			}
		}
		r.sleep(time.Second)
	}
}

// begin plans a roll-out on the nodes that the Master reaches, and starts it.
func (s *appStory) begin(master *appDriver, request rollout.Request) (err error) {
	v := s.versions[request.To.Sum]
	proposal := cluster.ReplicaProposal{IsRollback: request.ReusesVersion}
	for _, i := range storytest.Keep(s.choices, "order of nodes", s.choices.Rand.Perm(len(s.drivers))) {
		d := s.drivers[i]
		if d == master || d.rollouts != nil && slices.Contains(master.peers, d.label) && s.linked(master.Node, d.Node) {
			request.Nodes = append(request.Nodes, d.label)
			proposal.Nodes = append(proposal.Nodes, d.preflight(v))
		}
	}
	removed := slices.DeleteFunc(proposal.Programs(), func(p process.Namespec) bool { return v.find(p.Process) != nil })
	for _, nick := range s.cfg.Nodes {
		if !slices.Contains(request.Nodes, nick) {
			proposal.Nodes = append(proposal.Nodes, cluster.NodeProposal{Nick: nick, Removed: removed})
		}
	}
	request.Replicas, err = master.core.View().PlanReplicas(proposal)
	if err != nil {
		return err
	}
	master.dispatch(func(c *rollout.Core) {
		s.round.rollout, err = c.Start(request, rollout.Epoch(c.Saved().Rollouts, s.subject), master.clock())
	})
	if err != nil {
		return err
	}
	r := &s.round.rollout
	s.model.last = r.ID
	s.model.byNumber[r.To.Number] = v
	counts, _ := r.DescribeReplicas()
	s.logf(master.Node, "ROLLS OUT %s on %v: %q, flawed %q, final %t",
		s.subject.Title(r.To), r.Nodes, counts, v.flawed, r.IsFinal)
	return nil
}
