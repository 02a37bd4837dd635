package clustertest

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// Histories is a scenario in which nodes with different pasts meet. Standalone servers with apps of their own form a
// cluster, all nodes lose power, and users give commands on both sides of a split. The invariants are in
// historychecks.go.
type Histories struct {
	Story *storytest.Choices
	Quiet bool
}

const historyEpisodes = 4

// historyStory is a Histories scenario in progress. A single routine plays the user, so the commands have a true order.
type historyStory struct {
	*World
	choices *storytest.Choices
	user    *routine
	hosts   []*historyHost
	// members holds the hosts that have joined the cluster, which are the first of hosts.
	members side
	// hasWrongClocks is true if the wall clocks are hours apart. No clock can then order two commands that do not know
	// of each other, so the user gives no such commands.
	hasWrongClocks bool
	// isDivided is true while some members miss the commands.
	isDivided bool
	// lastValue is the number in the latest version or secret.
	lastValue int
	// awaited lists the roll-outs that the user has started since the cluster was last at rest.
	awaited []awaitedRollout
}

// A side is a group of hosts that reach each other, with the user's expectations of their apps. The two sides of a
// split share their expectations.
type side struct {
	hosts []*historyHost
	apps  map[string]*expectedApp
}

// Run runs the scenario, and returns the final world and the first failed check.
func (h Histories) Run() (*World, error) {
	choices := h.Story.Begin(rand.New(rand.NewPCG(h.Story.Seed, 19)))
	w := New(replicaConfig(h.Story.Seed, storytest.Value(choices, "nodes", 2, 3, 3, 3, 4), nil))
	w.quiet = h.Quiet
	w.cfg.Overrides = map[string]*cluster.Config{}
	s := &historyStory{World: w, choices: choices, hasWrongClocks: choices.OneIn("clocks are wrong", 4)}
	for _, n := range w.nodes {
		host := newHistoryHost(s, n)
		defer host.stopRollouts()
		s.hosts = append(s.hosts, host)
	}
	s.user = newRoutine(w, func(*routine) { s.play() })
	defer s.user.kill()
	for isRunning := true; isRunning; isRunning = s.user.isRunnable != nil && w.runNextEvent(w.now+roundLimit) {
		for hasMoved := true; hasMoved && w.Violation == ""; {
			hasMoved = slices.ContainsFunc(s.hosts, (*historyHost).poll) || s.user.poll()
		}
	}
	if w.Violation != "" {
		return w, errors.New(w.Violation)
	}
	return w, nil
}

func (s *historyStory) play() {
	s.members.apps = map[string]*expectedApp{}
	for range max(2, len(s.hosts)-s.choices.IntN("late hosts", 2)) {
		s.playJoin()
		s.checkRest(s.members)
	}
	for range historyEpisodes {
		episodes := []func(){s.playCommands, s.playPowerCut, s.playSplit, s.playSplit}
		if len(s.members.hosts) < len(s.hosts) {
			episodes = append(episodes, s.playJoin, s.playJoin)
		}
		storytest.Element(s.choices, "episode", episodes...)()
		s.checkRest(s.members)
	}
}

func (s *historyStory) playCommands() { s.giveCommands(s.members) }

// playJoin lets the next host run standalone, and restarts it as a member. The first host founds the cluster.
func (s *historyStory) playJoin() {
	host := s.hosts[len(s.members.hosts)]
	own := side{hosts: []*historyHost{host}, apps: map[string]*expectedApp{}}
	name := "app-" + host.label
	// The join command refuses a server whose app has the name of another. A change of its configuration does not.
	if len(s.members.hosts) > 1 && s.choices.OneIn("name may be taken", 3) {
		if taken := s.pickApp(s.members); s.members.apps[taken].hasRollout {
			name = taken
		}
	}
	if !s.choices.OneIn("host is new", 3) {
		own.apps[name] = newExpectedApp(name)
		s.Partition(nil, []string{host.label})
		host.boot()
		s.giveCommands(own)
		s.checkRest(own)
		host.powerOff()
		s.Heal()
	}
	if len(s.members.hosts) > 1 && s.choices.OneIn("join interrupts deploy", 4) {
		s.beginRollout(s.members, s.pickApp(s.members), false)
	}
	if len(s.members.hosts) > 1 && s.choices.OneIn("member misses join", 3) {
		s.shuffleMembers()[0].powerOff()
	}
	s.expectJoin(host, own.apps[name])
	s.members.hosts = append(s.members.hosts, host)
	for _, member := range s.members.hosts {
		member.step(cluster.LocalMembers{Nodes: s.members.identities()})
	}
	host.boot()
	s.pause("time after join", storytest.Value(s.choices, "longest time after join", 1500*time.Millisecond, 20*time.Second))
	if s.choices.OneIn("power fails during join", 3) {
		s.cutPower()
	}
	s.restorePower()
}

// playPowerCut cuts the power of all members. Some may return early, and get commands that the others miss.
func (s *historyStory) playPowerCut() {
	if !s.hasWrongClocks && s.choices.OneIn("power fails during roll-out", 2) {
		s.beginRollout(s.members, s.pickApp(s.members), s.choices.OneIn("undeploy is interrupted", 4))
		s.pause("time until power fails", 4*time.Second)
	}
	s.cutPower()
	if s.choices.OneIn("some hosts return early", 2) {
		early, _ := s.divideMembers()
		for _, host := range early.hosts {
			host.boot()
		}
		s.giveCommands(early)
		if s.choices.OneIn("power fails again", 3) {
			s.cutPower()
		}
	}
	s.restorePower()
}

func (s *historyStory) cutPower() {
	for _, host := range s.members.hosts {
		host.powerOff()
	}
	s.user.sleep(time.Second)
}

func (s *historyStory) restorePower() {
	for _, host := range s.shuffleMembers() {
		if host.core == nil {
			host.boot()
			s.pause("time between boots", storytest.Value(s.choices, "slowest boot", time.Second, time.Second, 25*time.Second))
		}
	}
}

// playSplit splits the network, and gives commands on both sides. The split may interrupt a deploy.
func (s *historyStory) playSplit() {
	app := s.pickApp(s.members)
	if s.choices.OneIn("split interrupts deploy", 2) {
		s.beginRollout(s.members, app, false)
		s.user.sleep(2 * s.cfg.MaxDelay) // All nodes learn of the deploy.
		s.pause("time until split", 3*time.Second)
	}
	one, other := s.divideMembers()
	s.Partition(one.nicks(), other.nicks())
	if s.choices.OneIn("deploy is cancelled", 2) {
		s.cancelDeploy(one, app)
	}
	if s.hasWrongClocks {
		other = one
	}
	for range s.choices.IntN("commands in split", 7) {
		s.giveCommand(storytest.Element(s.choices, "side", one, other), app)
	}
	if s.choices.OneIn("healing interrupts roll-out", 2) {
		for _, g := range []side{other, one} {
			s.await("a side that takes commands", g.isIdle)
			if g.master().installed[app] != "" {
				s.beginRollout(g, app, s.choices.OneIn("last roll-out is undeploy", 3))
				s.user.sleep(commandGap)
			}
		}
	}
	s.pause("time until healing", 4*time.Second)
	if s.choices.OneIn("power fails before healing", 4) {
		s.cutPower()
	}
	s.Heal()
	s.restorePower()
}

// divideMembers returns two random sides, neither of which is empty.
func (s *historyStory) divideMembers() (one, other side) {
	s.isDivided = true
	hosts := s.shuffleMembers()
	size := 1 + s.choices.IntN("size of side", len(hosts)-1)
	return side{hosts: hosts[:size], apps: s.members.apps}, side{hosts: hosts[size:], apps: s.members.apps}
}

func (s *historyStory) shuffleMembers() (hosts []*historyHost) {
	for _, i := range storytest.Keep(s.choices, "order of hosts", s.choices.Rand.Perm(len(s.members.hosts))) {
		hosts = append(hosts, s.hosts[i])
	}
	return hosts
}

// pause waits for a random time that is part of the story.
func (s *historyStory) pause(name string, longest time.Duration) {
	s.user.sleep(storytest.Keep(s.choices, name, s.between(0, longest)))
}

// await waits for a condition. If that takes too long, the story ends with a violation.
func (s *historyStory) await(what string, condition func() bool) {
	end := s.now + roundLimit
	s.user.await(func() bool {
		if s.now > end {
			s.violate("the user waits in vain for %s", what)
		}
		return s.Violation == "" && condition()
	})
}

func (g side) nicks() (nicks []string) {
	for _, host := range g.hosts {
		nicks = append(nicks, host.label)
	}
	return nicks
}

func (g side) identities() (ids []cluster.Identity) {
	for _, host := range g.hosts {
		ids = append(ids, host.declared())
	}
	return ids
}

// master returns the Master of the side. It returns nil until the hosts agree on one, and see exactly each other.
func (g side) master() (master *historyHost) {
	for _, host := range g.hosts {
		if host.modes.State != cluster.Operation || len(host.peers) != len(g.hosts)-1 || host.master != g.hosts[0].master {
			return nil
		}
		if host.rollouts.IsActiveMaster() {
			master = host
		}
	}
	return master
}

func (g side) isIdle() bool {
	return g.master() != nil && !slices.ContainsFunc(g.hosts, (*historyHost).isBusy)
}
