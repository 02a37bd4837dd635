package process

import (
	"log/slog"
	"time"
)

// Unhealthy is about a process that is RUNNING and does not do its work (alive_action=none). The zero value is a healthy process.
type Unhealthy struct {
	Reason string    `json:"reason,omitempty"` // of the last failure
	Since  time.Time `json:"since,omitzero"`
	// IsAddress is true if an address of the process does not work.
	IsAddress bool `json:"is_address,omitempty"`
}

// Sign is how a process shows that it is alive.
type Sign int

// The signs of life.
const (
	AliveCheck Sign = iota // it answers its alive_check
	Watchdog               // it sends WATCHDOG=1
	Addressed              // its addresses work
	signs                  // how many there are
)

// Lacks reports whether the process is unhealthy because this sign is missing.
func (m *Machine) Lacks(sign Sign) bool { return m.m.Unhealthy[sign] != Unhealthy{} }

// unhealthy returns the trouble that began first.
func (m *Machine) unhealthy() (first Unhealthy) {
	for _, u := range m.m.Unhealthy {
		if u != (Unhealthy{}) && (first == Unhealthy{} || u.Since.Before(first.Since)) {
			first = u
		}
	}
	return first
}

func notAlive(s *step, ev Event) error {
	if s.m.Overtime {
		return nil
	}
	action := s.spec.AliveAction
	failed := ev.(NotAlive)
	if action == AliveNone && s.Lacks(failed.Sign) { // the log has it
		s.m.Unhealthy[failed.Sign].Reason = failed.Why
		return nil
	}
	s.log(slog.LevelWarn, "%s is not alive: %s (alive_action=%s)", s.spec.Name, failed.Why, action)
	switch action {
	case AliveRestart:
		s.stopChild(false, true)
		s.m.Hung = true
		return nil
	case AliveStop:
		return stop(s, DoStop{})
	}
	s.m.Unhealthy[failed.Sign] = Unhealthy{Reason: failed.Why, Since: s.now}
	s.do(HealthChanged{s.Info()})
	return nil
}

func alive(s *step, ev Event) error {
	if checked, ok := ev.(AddressesChecked); ok {
		s.addressesChecked(checked)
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
	s.do(HealthChanged{s.Info()})
	return nil
}
