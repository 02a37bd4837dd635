package clustertest

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// This file gives the user's commands in a Histories scenario.

// commandGap is the least time between two commands. Simultaneous ones would have no order.
const commandGap = 100 * time.Millisecond

// awaitedRollout is a command that counts as acknowledged once any node reports its success.
type awaitedRollout struct {
	app         string
	id          rollout.ID
	acknowledge func()
}

// pickApp returns the name of one of the side's apps, which need not be deployed.
func (s *historyStory) pickApp(g side) string {
	if len(g.apps) == 0 {
		g.apps[appName] = newExpectedApp(appName)
	}
	return storytest.Element(s.choices, "app", slices.Sorted(maps.Keys(g.apps))...)
}

func (s *historyStory) newValue(prefix string) string {
	s.lastValue++
	return fmt.Sprint(prefix, s.lastValue)
}

func (s *historyStory) giveCommands(g side) {
	for range 1 + s.choices.IntN("extra commands", 5) {
		s.giveCommand(g, s.pickApp(g))
	}
}

// giveCommand gives a random command about an app, and waits for its result.
func (s *historyStory) giveCommand(g side, app string) {
	s.await("a side that takes commands", g.isIdle)
	host := storytest.Element(s.choices, "host", g.hosts...)
	isDeployed := host.installed[app] != ""
	switch kind := s.choices.IntN("kind of command", 10); {
	case !isDeployed && s.isDivided && g.apps[app].wasUndeployed:
		// The other side still has the old app, and no rule says which of its settings a new one would get.
	case kind < 2:
		s.changeSetting(host, g.apps[app], settings.Secret)
	case kind < 4 && isDeployed:
		s.changeSetting(host, g.apps[app], settings.Count)
	case kind < 6 && isDeployed:
		s.changeSetting(host, g.apps[app], settings.Run)
	default:
		s.beginRollout(g, app, kind == 6)
		if kind == 7 {
			s.pause("time until cancellation", 3*time.Second)
			s.cancelDeploy(g, app)
		}
		s.await("the end of a roll-out", g.isIdle)
	}
	s.user.sleep(commandGap)
}

// changeSetting scales, stops or starts the program of an app, or sets or removes its secret.
func (s *historyStory) changeSetting(host *historyHost, app *expectedApp, kind settings.Kind) {
	var value string
	var request cluster.Request
	switch program := programOf(app.name); kind {
	case settings.Count:
		count := storytest.Value(s.choices, "scale to", 1, 3, 4)
		value = strconv.Itoa(count)
		request = cluster.Scale{Counts: []cluster.ReplicaCount{{Program: program, Count: count}}}
	case settings.Run:
		verb := storytest.Value(s.choices, "verb", cluster.VerbStop, cluster.VerbStart)
		if verb == cluster.VerbStop {
			value = settings.Stopped
		}
		request = cluster.ControlReplicas{Verb: verb, Names: []process.Namespec{program}, Wait: true}
	default:
		if !s.choices.OneIn("secret is removed", 5) {
			value = s.newValue("secret")
		}
		record := settings.Record{Key: app.key(kind), Secret: secret.String(value), IsRemoved: value == ""}
		request = cluster.ChangeSettings{Records: []settings.Record{record}}
	}
	s.logf(host.Node, "SETS the %s of %s to %q", kind, app.name, value)
	acknowledge := app.settings[kind].write(value)
	if err := host.ask(s.user, request); err != nil {
		s.violate("%s cannot set the %s of %s: %v", host.label, kind, app.name, err)
	}
	acknowledge()
}

// beginRollout starts a deploy or a rollback on an idle side, or an undeploy if the app is deployed and isRemoval is true.
func (s *historyStory) beginRollout(g side, app string, isRemoval bool) {
	master := g.master()
	request := rollout.Request{Subject: rollout.NewSubject(rollout.App, app), Nodes: g.nicks(), Parallel: 1}
	inUse := master.rolloutOf(app).Complete()
	earlier := slices.DeleteFunc(slices.Clone(master.state.Inventories[request.Subject].Retained), inUse.Is)
	isFlawed := false
	switch {
	case inUse.Number > 0 && isRemoval:
		request.ReusesVersion = true
		request.IsFinal = true
		request.IsAllAtOnce = true
	case inUse.Number > 0 && len(earlier) > 0 && s.choices.OneIn("roll-out is rollback", 4):
		request.ReusesVersion = true
		request.IsRollback = true
		request.To = earlier[len(earlier)-1]
	case s.choices.OneIn("version is flawed", 5):
		isFlawed = true
		request.To.Sum = s.newValue(flawedPrefix)
	default:
		request.To.Sum = s.newValue("v")
	}
	s.logf(master.Node, "ROLLS OUT %q of %s", request.To.Sum, app)
	g.apps[app].hasRollout = true
	master.dispatch(func(c *rollout.Core) {
		r, err := c.Start(request, rollout.Epoch(master.state.Rollouts, request.Subject), master.wallTime())
		if err != nil {
			s.violate("%s refuses a roll-out of %s: %v", master.label, app, err)
		} else if !isFlawed {
			acknowledge := g.apps[app].expectVersion(master, request.To.Sum, r.IsRemoval())
			s.awaited = append(s.awaited, awaitedRollout{app: app, id: r.ID, acknowledge: acknowledge})
		}
	})
}

func (s *historyStory) acknowledgeRollouts(host *historyHost) {
	for _, awaited := range s.awaited {
		if r := host.rolloutOf(awaited.app); r.ID == awaited.id && r.Phase == rollout.Done && len(r.Failing) == 0 {
			awaited.acknowledge()
		}
	}
}

// cancelDeploy cancels the deploy of an app, if one is running. That is a command for the previous version.
func (s *historyStory) cancelDeploy(g side, app string) {
	s.await("a Master", func() bool { return g.master() != nil })
	master := g.master()
	master.dispatch(func(c *rollout.Core) {
		if r, err := c.Abort(rollout.NewSubject(rollout.App, app), caller.Caller{}, master.wallTime()); err == nil {
			s.logf(master.Node, "CANCELS %q of %s", r.To.Sum, app)
			acknowledge := g.apps[app].expectVersion(master, r.From.Sum, false)
			acknowledge()
		}
	})
	s.user.sleep(commandGap)
}
