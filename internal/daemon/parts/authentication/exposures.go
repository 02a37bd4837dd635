package authentication

import (
	"context"
	"log/slog"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
)

// exposures reports insecure settings of the configuration to the doctor command and to the log.
type exposures struct {
	deps *Deps

	mu       sync.Mutex
	logged   []doctor.Exposure // exposures of the last configuration, which are already logged
	hadUsers bool
}

func (e *exposures) find(loaded *config.Config) []doctor.Exposure {
	deps := e.deps
	lacksSecret := deps.topology.LacksSecret()
	return doctor.Exposures(deps.Config, loaded, clusternode.NodeName(deps.Config, deps.cluster), lacksSecret)
}

func (e *exposures) problems() (found []doctor.Problem) {
	for _, exposure := range e.find(e.deps.supervisor.Loaded()) {
		found = append(found, exposure.AsProblem())
	}
	return found
}

// logNew logs the insecure settings that a newly loaded configuration adds. If the last user was removed, it
// also logs each port that is left without authentication.
func (e *exposures) logNew(loaded *config.Config) {
	deps := e.deps
	e.mu.Lock()
	defer e.mu.Unlock()
	found := e.find(loaded)
	for _, exposure := range found {
		if slices.Contains(e.logged, exposure) {
			continue
		}
		level := slog.LevelWarn
		if exposure.Severity == doctor.Error {
			level = slog.LevelError
		}
		deps.Log.Log(context.Background(), level, exposure.String())
	}
	e.logged = found

	if e.hadUsers && !deps.gate.RequiresLogin() {
		for _, port := range deps.Config.PortsWithoutLogin() {
			deps.Log.Log(context.Background(), activitylog.LevelCritical, "the last user of this node was removed: "+
				"Server '"+port.Section+"' running without any HTTP authentication checking")
		}
	}
	e.hadUsers = deps.gate.RequiresLogin()
}
