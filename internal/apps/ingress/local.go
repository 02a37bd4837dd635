package ingress

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// localFacts is the localNode of a real daemon.
type localFacts struct {
	view    *cluster.View
	manager *supervisor.Supervisor
}

func (l localFacts) hasApp(name string) bool {
	isHere := func(o cluster.Offer) bool { return o.Identifier == l.view.Self.Identifier }
	for _, p := range l.view.ProgramsOf(name) {
		if slices.ContainsFunc(p.Offers, isHere) {
			return true
		}
	}
	// The nodes option of each program may exclude this node.
	_, isConfigured := l.manager.Loaded().App(name)
	return isConfigured
}

func (l localFacts) isRunning(name process.Namespec, pid int) bool {
	p, err := l.manager.Process(name)
	return err == nil && p.Info.State == process.Running && p.Info.PID == pid
}

func (l localFacts) installedWeb(name string) (version int, programs []config.WebProgram) {
	if app, ok := l.manager.Loaded().App(name); ok {
		return app.Version, app.WebPrograms
	}
	return 0, nil
}
