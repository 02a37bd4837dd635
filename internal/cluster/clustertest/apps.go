package clustertest

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// Apps is a scenario that deploys, rolls back and undeploys an app on one to four nodes. Users scale and stop its
// programs between the roll-outs, and nodes and links fail during them. The invariants are in appchecks.go.
type Apps struct {
	Story *storytest.Choices
	Quiet bool
}

const (
	appName   = "shop"
	appRounds = 5
	// roundLimit is the time in which a roll-out and its faults must end.
	roundLimit = 5 * time.Minute
)

// appVersion is the content of one version of the app.
type appVersion struct {
	programs []process.ReplicatedProgram
	// flawed names the program that fails in this version, if any. Its replicas crash after crashesAfter, or fail to
	// start if crashesAfter is zero.
	flawed       string
	crashesAfter time.Duration
}

// find returns the program of that name, or nil.
func (v *appVersion) find(program string) *process.ReplicatedProgram {
	for i := range v.programs {
		if v.programs[i].Program == program {
			return &v.programs[i]
		}
	}
	return nil
}

// appStory is an Apps scenario in progress.
type appStory struct {
	*World
	choices *storytest.Choices
	subject rollout.Subject
	drivers []*appDriver
	actors  []*routine
	// versions is keyed by hash. The key "" holds the state without the app.
	versions map[string]*appVersion
	// absent is a node that stays down for whole rounds, or nil.
	absent *appDriver
	model  appModel
	round  appRound
}

// newAppStory boots all nodes of a world.
func newAppStory(w *World, choices *storytest.Choices) *appStory {
	s := &appStory{World: w, choices: choices, versions: map[string]*appVersion{"": {}}, model: newAppModel()}
	s.subject = rollout.NewSubject(rollout.App, appName)
	w.onSpawn = s.spawn
	w.onStateChange = s.checkAvailability
	for _, n := range w.nodes {
		d := &appDriver{story: s}
		d.rolloutNode = newRolloutNode(n, d)
		s.drivers = append(s.drivers, d)
		d.boot()
	}
	return s
}

// Run runs the scenario, and returns the final world and the first failed check.
func (a Apps) Run() (*World, error) {
	choices := a.Story.Begin(rand.New(rand.NewPCG(a.Story.Seed, 17)))
	w := New(replicaConfig(a.Story.Seed, storytest.Value(choices, "nodes", 1, 2, 3, 3, 3, 4), nil))
	w.quiet = a.Quiet
	s := newAppStory(w, choices)
	defer s.killRoutines()
	s.play()
	for i := 0; i < appRounds && w.Violation == ""; i++ {
		s.playRound()
	}
	if s.absent != nil {
		s.play(s.returnAbsent)
	}
	if len(w.nodes) > 2 && choices.OneIn("link is cut", 2) {
		s.play(s.rollOut, s.cutLink)
	}
	if w.Violation != "" {
		return w, errors.New(w.Violation)
	}
	return w, nil
}

// playRound plays the users' requests, and then one roll-out with up to two faults.
func (s *appStory) playRound() {
	if s.absent == nil && len(s.nodes) > 1 && s.choices.OneIn("node is absent", 8) {
		s.absent = s.pickDriver()
		s.absent.powerOff()
		s.play()
	}
	s.play(s.operate)
	actors := []func(*routine){s.rollOut}
	for range storytest.Value(s.choices, "faults", 0, 0, 1, 1, 2) {
		actors = append(actors, storytest.Element(s.choices, "fault", s.loseNode, s.loseNode, s.splitNetwork))
	}
	if s.absent != nil && s.choices.OneIn("absent node returns", 2) {
		s.round.mayLackSettings = len(actors) > 1
		actors = append(actors, s.returnAbsent)
	}
	s.round.isCalm = len(actors) == 1
	if s.round.isCalm && len(s.liveDrivers()) > 1 && s.choices.OneIn("drain overlaps", 3) {
		actors = append(actors, s.drainForAWhile)
	}
	s.play(actors...)
}

// play runs the actors until the cluster is at rest, and checks it then.
func (s *appStory) play(actors ...func(*routine)) {
	if s.Violation != "" {
		return
	}
	s.actors = nil
	for _, actor := range actors {
		s.actors = append(s.actors, newRoutine(s.World, actor))
	}
	s.lastActivity = s.now
	end := s.now + roundLimit
	for !s.isAtRest() && s.runNextEvent(end) {
		s.pollRoutines()
	}
	s.checkRest()
	s.round = appRound{}
}

// pollRoutines runs the drivers and the actors until all of them wait.
func (s *appStory) pollRoutines() {
	for hasMoved := true; hasMoved && s.Violation == ""; {
		hasMoved = slices.ContainsFunc(s.drivers, (*appDriver).poll) || slices.ContainsFunc(s.actors, (*routine).poll)
	}
}

func (s *appStory) isAtRest() bool {
	isActing := func(r *routine) bool { return r.isRunnable != nil }
	return s.now-s.lastActivity >= restTime && !slices.ContainsFunc(s.actors, isActing) &&
		!slices.ContainsFunc(s.liveDrivers(), (*appDriver).isBusy)
}

func (s *appStory) killRoutines() {
	for _, d := range s.drivers {
		d.tasks.kill()
	}
	for _, actor := range s.actors {
		actor.kill()
	}
}

func (s *appStory) liveDrivers() []*appDriver {
	return slices.DeleteFunc(slices.Clone(s.drivers), func(d *appDriver) bool { return d.rollouts == nil })
}

func (s *appStory) pickDriver() *appDriver {
	return storytest.Element(s.choices, "node", s.liveDrivers()...)
}

// spawn gives a replica the behavior of its version.
func (s *appStory) spawn(n *Node, ch *child) {
	if !ch.info.IsReplica {
		return
	}
	v := s.model.byNumber[ch.info.Replica.Version]
	ch.launched = s.now
	ch.prog = new(appBehavior)
	ch.prog.RetriesFatal = !ch.info.Job
	if v.flawed == ch.info.Program {
		ch.prog.FailStart = v.crashesAfter == 0
		ch.prog.ExitsAfter = v.crashesAfter
	}
	s.checkSpawn(n, ch)
}

// awaitFaultTime waits for a random time. Some waits end in a step of the roll-out that is too short to hit by chance.
func (s *appStory) awaitFaultTime(r *routine) {
	phase := storytest.Value(s.choices, "fault phase",
		rollout.Changing, rollout.Changing, rollout.RollingBack, rollout.Committing, rollout.Launching)
	stage := storytest.Value(s.choices, "fault stage", rollout.InTurn, rollout.Starting, rollout.Confirming)
	isInStep := func(d *appDriver) bool { return d.latest.Phase == phase && d.latest.Stage == stage }
	r.awaitFor(s.chooseTime("fault time", 0, 25*time.Second), func() bool { return slices.ContainsFunc(s.drivers, isInStep) })
}

// loseNode cuts the power of a node or shuts it down, and boots it again later. It prefers the Master.
func (s *appStory) loseNode(r *routine) {
	s.awaitFaultTime(r)
	if len(s.liveDrivers()) == 0 {
		return
	}
	d := s.pickDriver()
	if d.master != d.label {
		d = s.pickDriver()
	}
	s.noteFault()
	if s.choices.OneIn("node shuts down", 3) {
		d.stopRollouts()
		d.Shutdown(false)
		r.await(func() bool { return d.core == nil })
	}
	d.powerOff()
	r.sleep(s.chooseTime("downtime", minLoss, storytest.Value(s.choices, "longest downtime", 2*time.Second, 30*time.Second)))
	d.boot()
}

func (s *appStory) splitNetwork(r *routine) {
	s.awaitFaultTime(r)
	s.noteFault()
	s.round.hasSplit = true
	s.Partition(storytest.Keep(s.choices, "sides", split(s.choices.Rand, s.cfg.Nodes))...)
	r.sleep(s.chooseTime("split time", time.Second, 30*time.Second))
	s.Heal()
}

func (s *appStory) returnAbsent(r *routine) {
	s.awaitFaultTime(r)
	s.absent.boot()
	s.absent = nil
}

// chooseTime returns a random duration that is part of the story.
func (s *appStory) chooseTime(name string, from, to time.Duration) time.Duration {
	return storytest.Keep(s.choices, name, s.between(from, to))
}
