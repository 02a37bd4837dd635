package dashboard

import (
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
)

// HealthByApp holds the health of each application. A published map is never changed.
type HealthByApp map[string]doctor.AppHealth

// The pages have these words besides those of ops.apps.
const (
	// unknownHealth is the health of an application while the node does not know which replicas and managed processes
	// run. ops.apps fails in that situation.
	unknownHealth doctor.AppHealth = "unknown"
	// startingHealth and restartingHealth replace degraded and down while [doctor.IsStartingNormally].
	startingHealth   doctor.AppHealth = "starting"
	restartingHealth doctor.AppHealth = "restarting"
)

// judgeApps returns the health of each application. It reads the processes from shown, and the programs with replicas
// from scheduler. The two Views differ on a standalone supervisor.
func judgeApps(shown, scheduler *cluster.View, found doctor.List) HealthByApp {
	members := map[string]doctor.Members{}
	for _, p := range found.Problems {
		if p.Check == doctor.Deploy && found.HasFailedDeploy(p.App) {
			members[p.App] = doctor.Members{}
		}
	}
	for _, a := range shown.Applications {
		if a.Rules.Managed {
			members[a.Name] = doctor.Members{Managed: shown.ManagedProcessesOf(a.Name), HasMajorFailure: a.Major}
		} else {
			members[a.Name] = doctor.Members{Unmanaged: a.Processes}
		}
	}
	for _, p := range scheduler.Programs {
		m := members[p.Name.Group]
		m.Programs = append(m.Programs, p)
		members[p.Name.Group] = m
	}
	isPlacementKnown := scheduler.CheckFromDistribution() == nil
	shown = doctor.WithNeededVerdicts(shown)
	health := HealthByApp{}
	for name, m := range members {
		if !isPlacementKnown && len(m.Programs)+len(m.Managed) > 0 {
			health[name] = unknownHealth
		} else {
			health[name] = judgeApp(shown, m, found.OfApp(name))
		}
	}
	return health
}

func judgeApp(v *cluster.View, m doctor.Members, problems []doctor.Problem) doctor.AppHealth {
	health := doctor.JudgeApplication(m, problems)
	isLacking := health == doctor.AppDegraded || health == doctor.AppDown
	switch {
	case !isLacking || !doctor.IsStartingNormally(v, m, problems):
		return health
	case slices.ContainsFunc(m.Programs, func(p *cluster.ProgramView) bool { return p.IsRestarting }):
		return restartingHealth
	}
	return startingHealth
}

// publishHealth updates d.health and d.counts, and sends them to the clients if either has changed. The caller holds
// d.mu.
func (d *Dashboard) publishHealth() {
	if d.cfg.Replicas == nil {
		return
	}
	scheduler := d.cfg.Replicas()
	health, counts := judgeApps(d.view, scheduler, d.found), countPrograms(scheduler)
	if !maps.Equal(health, d.health) || !maps.Equal(counts, d.counts) {
		d.health, d.counts = health, counts
		d.stream.publish("change", Change{Now: now(), Health: health, Counts: counts})
	}
}

// watchReplicas announces the changes of the scheduler until stop is called. On a standalone daemon, they can come
// after the last event of a process, or without any.
func (d *Dashboard) watchReplicas() (changed <-chan *cluster.View, stop func()) {
	if d.cfg.WatchReplicas == nil {
		return nil, func() {}
	}
	watch := d.cfg.WatchReplicas(1)
	return watch.C, watch.Close
}

// filterHealth returns the health of each app in which the user may access every program.
func (o accessFilter) filterHealth(all HealthByApp) HealthByApp {
	kept := maps.Clone(all)
	maps.DeleteFunc(kept, func(name string, _ doctor.AppHealth) bool { return !o.MayAccessAll(name) })
	return kept
}
