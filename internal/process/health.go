package process

import (
	"log/slog"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Unhealthy describes a RUNNING process that fails a health check but is left running (see Spec.ActionFor). The
// zero value means healthy.
type Unhealthy struct {
	Reason string    `json:"reason,omitempty"` // Reason describes the latest failure.
	Since  time.Time `json:"since,omitzero"`
	// IsAddress is true if an address of the process does not work.
	IsAddress bool `json:"is_address,omitempty"`
}

// Sign identifies one of the health checks of a process (a sign of life).
type Sign int

// The values of Sign.
const (
	AliveCheck Sign = iota // The process passes its HealthCheck.
	Watchdog               // The process sends WATCHDOG=1 in time.
	Addressed              // The virtual IP addresses of the process work.
	signCount              // signCount is the number of health checks.
)

// Lacks reports whether the process is unhealthy because it fails the given health check.
func (m *Machine) Lacks(sign Sign) bool { return m.m.Unhealthy[sign] != Unhealthy{} }

// unhealthy returns the oldest current health problem, or the zero value if there is none.
func (m *Machine) unhealthy() (first Unhealthy) {
	for _, u := range m.m.Unhealthy {
		if u != (Unhealthy{}) && (first == Unhealthy{} || u.Since.Before(first.Since)) {
			first = u
		}
	}
	if first == (Unhealthy{}) && m.m.Gate.IsWithheld {
		return Unhealthy{Reason: m.m.Gate.Reason, Since: m.m.Start}
	}
	return first
}

// isUnready reports whether a failing ready_check is the only health problem of the process.
func (m *Machine) isUnready() bool {
	return m.Lacks(AliveCheck) && m.spec.keepsReadyCheck() && !m.Lacks(Watchdog) && !m.Lacks(Addressed)
}

func handleNotAlive(s *step, ev Event) error {
	if s.m.Overtime {
		return nil
	}
	failed := ev.(NotAlive)
	action := s.spec.ActionFor(failed.Sign)
	// The failure has already been logged, so only the reason is updated.
	if action == AliveNone && s.Lacks(failed.Sign) {
		s.m.Unhealthy[failed.Sign].Reason = failed.Why
		return nil
	}
	if failed.Sign == AliveCheck && s.spec.keepsReadyCheck() {
		s.log(slog.LevelWarn, "%s is unhealthy: %s (ready_check)", s.spec.Name, failed.Why)
	} else {
		s.log(slog.LevelWarn, "%s is not alive: %s (alive_action=%s)", s.spec.Name, failed.Why, action)
	}
	switch action {
	case AliveRestart:
		s.stopChild(false, true)
		s.m.Hung = true
		return nil
	case AliveStop:
		return stop(s, DoStop{})
	}
	s.m.Unhealthy[failed.Sign] = Unhealthy{Reason: failed.Why, Since: s.now}
	s.emit(HealthChanged{Info: s.Info()})
	return nil
}

func handleAlive(s *step, ev Event) error {
	if checked, ok := ev.(AddressesChecked); ok {
		s.handleAddressesChecked(checked)
		return nil
	}
	sign := ev.(Alive).Sign
	if !s.Lacks(sign) {
		return nil
	}
	s.m.Unhealthy[sign] = Unhealthy{}
	if s.unhealthy() == (Unhealthy{}) {
		s.log(slog.LevelInfo, "%s is alive again", s.spec.Name)
	}
	s.emit(HealthChanged{Info: s.Info()})
	return nil
}

// IsStoppedAsUnhealthy reports whether alive_action=stop has stopped a service, which has not been started since.
func (i *Info) IsStoppedAsUnhealthy(s *Spec) bool {
	return i.State == Stopped && !i.Again && i.Cause.Kind == caller.ReasonNotAlive && s.AliveAction == AliveStop &&
		s.Schedule == ""
}

// UnhealthyStopDelay returns the longest time for which a process can be unhealthy before alive_action=stop stops it.
// It returns 0 for the other actions.
func (s *Spec) UnhealthyStopDelay() time.Duration {
	if s.AliveAction != AliveStop {
		return 0
	}
	return max(time.Duration(s.AliveFailures)*(s.AlivePeriod+s.AliveTimeout), s.Watchdog)
}
