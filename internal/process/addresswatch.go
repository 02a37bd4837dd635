package process

import (
	"log/slog"

	"github.com/supvisors/supvisors/internal/caller"
)

// SpawnErrNoLink classifies a start that failed because an address had no working interface.
const SpawnErrNoLink SpawnErrKind = "no_link"

type (
	// LinkMissing answers the effect ClaimAddresses if an address has no working interface.
	LinkMissing struct{ Err string }
	// LinkReturned reports that the addresses of a process that failed with LinkMissing have interfaces again.
	// It makes the retry of the FATAL process due.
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

// linkMissing fails a start. A process under QUORUM does not retry, because it would keep the lease from other nodes.
func (s *step) linkMissing(ev LinkMissing) {
	s.releaseAddresses()
	s.m.Phase = NoPhase
	s.setSpawnErr(SpawnErrNoLink, ev.Err)
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	if s.ownership.Leased {
		s.m.Backoff = max(s.m.Backoff, s.spec.StartRetries)
	}
	backOff(s)
	giveUp(s)
}

// addressesChecked makes a process unhealthy while an address does not work. Under QUORUM, a lasting fault restarts the
// process. If that start fails, the process is FATAL and gives up its lease.
func (s *step) addressesChecked(ev AddressesChecked) {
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
	s.do(HealthChanged{Info: s.Info()})
}
