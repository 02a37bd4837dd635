package clustertest

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// This file has the two invariants of a Histories scenario, which hold on every node of a cluster at rest:
//
//   - An acknowledged command is undone only by a later one.
//   - A kept app keeps its settings. The secret of an app that is not kept at a join is set aside.

var historyKinds = []settings.Kind{settings.Count, settings.Run, settings.Secret}

// expectedApp is what the user expects of an app, independently of the cores. In a register, "" stands for no version,
// the configured count, a started program or no secret.
type expectedApp struct {
	name     string
	version  register[string]
	settings map[settings.Kind]*register[string]
	// hasRollout is true once the user has tried to deploy the app.
	hasRollout bool
	// wasUndeployed is true if an undeploy has begun since the cluster was last at rest.
	wasUndeployed bool
	// undeployed holds the settings that the side of that undeploy had before it.
	undeployed map[settings.Kind]string
}

func newExpectedApp(name string) *expectedApp {
	app := &expectedApp{name: name, settings: map[settings.Kind]*register[string]{}}
	app.undeployed = map[settings.Kind]string{}
	for _, kind := range historyKinds {
		app.settings[kind] = &register[string]{}
	}
	return app
}

func (a *expectedApp) key(kind settings.Kind) settings.Key {
	return settings.Key{Application: a.name, Kind: kind, Name: historyProgram}
}

// storedOn returns the value of a setting on the disk of a host.
func (a *expectedApp) storedOn(host *historyHost, kind settings.Kind) string {
	record, ok := settings.NewSet(host.disk.file.Records).Get(a.key(kind))
	if !ok || record.Value == settings.Started {
		return ""
	}
	return cmp.Or(record.Value, record.Secret.Reveal())
}

// expectVersion notes a command for a version on a host, and returns the function that acknowledges the command.
func (a *expectedApp) expectVersion(host *historyHost, sum string, isUndeploy bool) (acknowledge func()) {
	writes := []func(){a.version.write(sum)}
	for _, kind := range historyKinds {
		switch {
		case isUndeploy:
			a.undeployed[kind] = a.storedOn(host, kind)
			writes = append(writes, a.settings[kind].write(""))
		case a.wasUndeployed && host.rolloutOf(a.name).Complete().Number > 0:
			// The command overrules an undeploy that the host has missed, so the app stays as the host knows it.
			writes = append(writes, a.settings[kind].write(a.storedOn(host, kind)))
			// If the undeploy is interrupted, the commands before it still count.
			a.settings[kind].write(a.undeployed[kind])
		}
	}
	a.wasUndeployed = a.wasUndeployed || isUndeploy
	return func() {
		for _, acknowledge := range writes {
			acknowledge()
		}
	}
}

// expectJoin notes the fate of the app of a joining host, which may be nil. The cluster adopts it if the name is free.
func (s *historyStory) expectJoin(host *historyHost, app *expectedApp) {
	switch {
	case app == nil:
	case s.members.apps[app.name] == nil:
		s.members.apps[app.name] = app
	default:
		host.ownSecret = app.storedOn(host, settings.Secret)
	}
}

// checkRest waits until a side is at rest, and checks its apps.
func (s *historyStory) checkRest(g side) {
	s.lastActivity = s.now
	s.await("the cluster to come to rest", func() bool { return s.now-s.lastActivity >= restTime && g.isIdle() })
	for _, name := range slices.Sorted(maps.Keys(g.apps)) {
		app := g.apps[name]
		for _, host := range g.hosts {
			s.checkApp(host, app)
		}
		s.checkReplicas(g, app)
		app.wasUndeployed = false
	}
	for _, host := range g.hosts {
		isOwn := func(r settings.Record) bool { return r.Secret.Reveal() == host.ownSecret }
		if host.ownSecret != "" && !slices.ContainsFunc(host.disk.displaced, isOwn) {
			s.violate("%s has not set %s aside", host.label, host.ownSecret)
		}
	}
	if err := s.CheckSettled(); err != nil {
		s.violate("%v", err)
	}
	s.isDivided = false
	s.awaited = nil
}

func (s *historyStory) checkApp(host *historyHost, app *expectedApp) {
	const undone, notKept = "a command is undone without a later one", "a kept app has not kept its settings"
	check := func(invariant, what string, expected *register[string], value string) {
		if !expected.allows(value, "") {
			s.violate("%s: the %s of %s on %s is %q after the commands %q", invariant, what, app.name, host.label, value,
				expected.values)
		}
		// The other hosts must agree, and a command that was not acknowledged must not take effect later.
		*expected = register[string]{values: []string{value}, acknowledged: 1}
	}
	version := host.installed[app.name]
	check(undone, "version", &app.version, version)
	invariant := notKept
	if version == "" {
		invariant = undone
	}
	for _, kind := range historyKinds {
		check(invariant, string(kind), app.settings[kind], app.storedOn(host, kind))
	}
}

// checkReplicas checks that the stored settings of an app are in effect.
func (s *historyStory) checkReplicas(g side, app *expectedApp) {
	first := g.hosts[0]
	want := cmp.Or(app.storedOn(first, settings.Count), strconv.Itoa(historyCount))
	if first.installed[app.name] == "" || app.storedOn(first, settings.Run) == settings.Stopped {
		want = "0"
	}
	serving := 0
	for _, host := range g.hosts {
		serving += host.countServing(programOf(app.name))
	}
	if strconv.Itoa(serving) != want {
		s.violate("%s has %d replicas at rest, want %s:\n%s", app.name, serving, want, describePrograms(first.core.View()))
	}
}
