package process

import (
	"log/slog"
	"slices"
	"time"
)

// claimPause is the time between two claims of an address that another host has.
const claimPause = time.Second

// claimAddresses is the step of a start between the dependencies and pre_start. An automatic restart claims its addresses too, because an administrator or
// a network manager may have removed them.
func (s *step) claimAddresses() {
	if len(s.spec.Addresses) == 0 || s.forbidden() != nil {
		s.preStart()
		return
	}
	s.m.Phase = AwaitAddresses
	s.m.RetryAt = time.Time{}
	s.m.Addresses = s.spec.Addresses
	s.do(ClaimAddresses{s.m.Addresses})
}

// addressesClaimed continues the start or fails it. A start that was moved from a lost node waits for an address that is in use.
// No other node could take it either, so only a stop ends the wait.
func addressesClaimed(s *step, ev Event) error {
	if s.m.Phase != AwaitAddresses {
		return nil
	}
	if missing, ok := ev.(LinkMissing); ok {
		s.linkMissing(missing)
		return nil
	}
	switch answer := ev.(AddressesClaimed); {
	case answer.Err == "":
		s.setMissing("", "", "")
		s.preStart()
	case answer.InUse != "" && s.m.Moved:
		if s.m.Missing == "" {
			s.log(slog.LevelWarn, "%s waits for %s", s.spec.Name, answer.InUse)
		}
		s.releaseAddresses()
		s.setMissing(WaitForAddress, answer.InUse, "")
		s.m.RetryAt = s.now.Add(claimPause)
	default:
		s.releaseAddresses()
		s.m.Phase = NoPhase
		return notSpawned(s, ChildNotSpawned{answer.Err})
	}
	return nil
}

// releaseUnused releases the addresses of a process without a child, unless a start with the same addresses follows. restarts tells that for EXITED.
func (s *step) releaseUnused(restarts bool) {
	if s.m.Addresses == nil || s.m.PID != 0 || s.m.State == Starting {
		return
	}
	returns := s.m.State == Backoff || s.m.State == Stopped && s.m.Again || s.m.State == Exited && restarts
	if !returns || s.forbidden() != nil || !slices.Equal(s.m.Addresses, s.spec.Addresses) {
		s.releaseAddresses()
	}
}

func (s *step) releaseAddresses() {
	s.m.Addresses = nil
	s.do(ReleaseAddresses{})
}

// Addresses returns the addresses that the process has claimed.
func (m *Machine) Addresses() []Address { return m.m.Addresses }
