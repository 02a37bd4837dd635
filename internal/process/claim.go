package process

import (
	"log/slog"
	"slices"
	"time"
)

// claimRetryInterval is the time between attempts to claim an IP address that another host still uses.
const claimRetryInterval = time.Second

// claimAddresses requests the virtual IP addresses of a starting process, before pre_start runs. An automatic
// restart claims the addresses again, because an administrator or a network manager may have removed them.
func (s *step) claimAddresses() {
	if len(s.spec.Addresses) == 0 || s.checkStartAllowed() != nil {
		s.preStart()
		return
	}
	s.m.Phase = AwaitAddresses
	s.m.RetryAt = time.Time{}
	s.m.Addresses = s.spec.Addresses
	s.emit(ClaimAddresses{Addresses: s.m.Addresses})
}

// handleAddressesClaimed continues or fails a start, depending on whether the IP addresses were assigned. After
// a failover from a lost node, the start waits while an address is in use. No other node could take the address
// either, so the wait has no timeout.
func handleAddressesClaimed(s *step, ev Event) error {
	if s.m.Phase != AwaitAddresses {
		return nil
	}
	if missing, ok := ev.(LinkMissing); ok {
		s.handleLinkMissing(missing)
		return nil
	}
	switch response := ev.(AddressesClaimed); {
	case response.Err == "":
		s.setMissing("", "", "")
		s.preStart()
	case response.InUse != "" && s.m.Moved:
		if s.m.Missing == "" {
			s.log(slog.LevelWarn, "%s waits for %s", s.spec.Name, response.InUse)
		}
		s.releaseAddresses()
		s.setMissing(WaitForAddress, response.InUse, "")
		s.m.RetryAt = s.now.Add(claimRetryInterval)
	default:
		s.releaseAddresses()
		s.m.Phase = NoPhase
		return handleSpawnFailure(s, ChildNotSpawned{Reason: response.Err})
	}
	return nil
}

// releaseUnused releases the IP addresses of a process that has no child, unless it is about to start again
// with the same addresses. The argument restarts says whether an EXITED process will be restarted.
func (s *step) releaseUnused(restarts bool) {
	if s.m.Addresses == nil || s.m.PID != 0 || s.m.State == Starting {
		return
	}
	returns := s.m.State == Backoff || s.m.State == Stopped && s.m.StartAgain || s.m.State == Exited && restarts
	if !returns || s.checkStartAllowed() != nil || !slices.Equal(s.m.Addresses, s.spec.Addresses) {
		s.releaseAddresses()
	}
}

func (s *step) releaseAddresses() {
	s.m.Addresses = nil
	s.emit(ReleaseAddresses{})
}

// Addresses returns the addresses that the process has claimed.
func (m *Machine) Addresses() []Address { return m.m.Addresses }
