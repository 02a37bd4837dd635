package supervisor

import "github.com/supvisors/supvisors/internal/supervisor/event"

// AppVersion returns the version of the app that an active group belongs to, or 0. It does not block.
func (s *Supervisor) AppVersion(group string) int {
	if g := s.current.Load().named(group); g != nil {
		return g.config.AppVersion()
	}
	return 0
}

// eventFilter returns the filter for the event listeners of an app. It passes the events of the app's groups, the
// ticks and the state of the daemon. The node's own listeners, whose app is "", get no filter.
func (s *Supervisor) eventFilter(app string) func(event.Event) bool {
	if app == "" {
		return nil
	}
	return func(ev event.Event) bool {
		switch ev.(type) {
		case event.Tick, event.SupervisorRunning, event.SupervisorStopping:
			return true
		}
		name := event.GroupOf(ev)
		if g := s.current.Load().named(name); g != nil {
			return g.config.App == app
		}
		return name == app // The group has just been removed.
	}
}
