package process

import (
	"log/slog"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// SpawnErrNoLink classifies a start that failed because an address had no working interface.
const SpawnErrNoLink SpawnErrKind = "no_link"

type (
	// LinkMissing is the response to the ClaimAddresses effect if an IP address has no working network
	// interface.
	LinkMissing struct{ Err string }
	// LinkReturned reports that the network interfaces work again after a start failed with LinkMissing. The
	// FATAL process is then started again immediately.
	LinkReturned struct{}
	// AddressesChecked reports why an address of a running process does not work. Fault is "" if all work.
	// IsLasting is true if the fault has outlasted a short interruption.
	AddressesChecked struct {
		Fault     string
		IsLasting bool
	}
)

func (LinkMissing) kind() kind      { return onAddresses }
func (LinkReturned) kind() kind     { return onTimer }
func (AddressesChecked) kind() kind { return onAlive }

// AwaitsLink reports whether the process is FATAL until its addresses have working interfaces.
func (m *Machine) AwaitsLink() bool {
	return m.m.State == Fatal && m.m.SpawnErrKind == SpawnErrNoLink
}

// handleLinkMissing fails a start because a network interface is down. A process with the QUORUM partition
// policy is not retried, because retrying would keep other nodes from taking its lease.
func (s *step) handleLinkMissing(ev LinkMissing) {
	s.releaseAddresses()
	s.m.Phase = NoPhase
	s.setSpawnErr(SpawnErrNoLink, ev.Err)
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	if s.ownership.Leased {
		s.m.Backoff = max(s.m.Backoff, s.spec.StartRetries)
	}
	backOff(s)
	giveUpIfExhausted(s)
}

// handleAddressesChecked marks a process unhealthy while one of its IP addresses does not work. With the QUORUM
// partition policy, a lasting fault restarts the process. If that start fails, the process becomes FATAL and
// gives up its lease.
func (s *step) handleAddressesChecked(ev AddressesChecked) {
	if s.m.Overtime {
		return
	}
	if ev.IsLasting && s.ownership.Leased {
		s.cause = Cause{Why: ev.Fault, Kind: caller.ReasonRestart}
		s.log(slog.LevelWarn, "stopping %s: %s", s.spec.Name, ev.Fault)
		s.stopChild(false, true)
		return
	}
	switch {
	case s.m.Unhealthy[Addressed].Reason == ev.Fault:
		return
	case ev.Fault == "":
		s.m.Unhealthy[Addressed] = Unhealthy{}
		s.log(slog.LevelInfo, "the addresses of %s work again", s.spec.Name)
	default:
		s.m.Unhealthy[Addressed] = Unhealthy{Reason: ev.Fault, Since: s.now, IsAddress: true}
		s.log(slog.LevelWarn, "%s is unhealthy: %s", s.spec.Name, ev.Fault)
	}
	s.emit(HealthChanged{Info: s.Info()})
}
