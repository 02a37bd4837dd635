package dashboard

import (
	"maps"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
)

// HealthByApp holds the health of each application that ops.apps describes. A published map is never changed.
type HealthByApp map[string]doctor.AppHealth

// unknownHealth stands in while the node does not know which replicas run, and ops.apps would fail.
const unknownHealth doctor.AppHealth = "unknown"

func judgeApps(v *cluster.View, found doctor.List) HealthByApp {
	health := HealthByApp{}
	for _, p := range v.Programs {
		health[p.Name.Group] = unknownHealth
	}
	if v.CheckFromDistribution() == nil {
		for name := range health {
			health[name] = doctor.JudgeApp(v.ProgramsOf(name), found.OfApp(name))
		}
	}
	for _, p := range found.Problems {
		if p.Check == doctor.Deploy && health[p.App] == "" && found.HasFailedDeploy(p.App) {
			health[p.App] = doctor.JudgeApp(nil, found.OfApp(p.App))
		}
	}
	return health
}

// publishHealth updates d.health, and sends it to the clients if it has changed. The caller holds d.mu.
func (d *Dashboard) publishHealth() {
	if d.cfg.Replicas == nil {
		return
	}
	health := judgeApps(d.cfg.Replicas(), d.found)
	if !maps.Equal(health, d.health) {
		d.health = health
		d.stream.publish("change", Change{Now: now(), Health: health})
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
func (o scope) filterHealth(all HealthByApp) HealthByApp {
	kept := maps.Clone(all)
	maps.DeleteFunc(kept, func(name string, _ doctor.AppHealth) bool { return !o.MayAccessAll(name) })
	return kept
}
