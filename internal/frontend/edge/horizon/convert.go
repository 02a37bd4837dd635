package horizon

import (
	"github.com/supvisors/supvisors/internal/access/auth/key"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/rest/agent"
)

// scopeOf returns the scope that an API key grants. The key of a single application grants nothing in this API.
func scopeOf(keys *key.Keys, given string) agent.Scope {
	switch scope, _ := keys.Find(given, nil); scope {
	case key.Global:
		return agent.Global
	case key.Read:
		return agent.Read
	}
	return agent.Nothing
}

func workersOf(r *heartbeat.Registry) agent.Workers {
	snapshot := r.Snapshot()
	var all agent.Workers
	for _, w := range snapshot.Workers {
		shown := agent.Worker{Name: w.Name, Status: w.Status.String(), Subs: map[string]string{}}
		for _, sub := range w.Subs {
			shown.Subs[sub.Name] = sub.Status.String()
		}
		all.Workers = append(all.Workers, shown)
	}
	for _, c := range snapshot.Changes {
		all.Log = append(all.Log, agent.WorkerEvent{
			Time:   c.When,
			Worker: c.Worker,
			Sub:    c.Sub,
			Status: c.Status.String(),
		})
	}
	return all
}
