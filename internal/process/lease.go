package process

import (
	"cmp"
	"log/slog"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Ownership holds the cluster's decisions about where a process may run.
type Ownership struct {
	// Leased is true if the process may only run while this node holds its lease.
	Leased bool
	// RunsOn names the node that executes the scheduled runs. It is empty for the local node.
	RunsOn string
	// Unplaced is true if no node may run the job at the moment. RunsOn is then empty.
	Unplaced bool
	Job      ClusterJob
	// Paused is true if a job must begin no run, because the node is outdated, is losing the job or lacks its rules.
	Paused bool
	// IsRejoining is true while the node delays the runs of a job, because it was cut off and may have missed changes.
	IsRejoining bool
}

// SetOwnership stores the cluster's decisions about the process. A lease is required from the next start on.
func (m *Machine) SetOwnership(o Ownership) { m.ownership = o }

// Due returns the scheduled time of the current run in Unix seconds, or 0 if a user started the run.
func (m *Machine) Due() int64 { return m.m.Due }

// claimLease requests the cluster lease for a starting process, if it needs one. This step follows the
// dependency check and precedes the claim of IP addresses.
func (s *step) claimLease() {
	if !s.ownership.Leased && s.spec.TakeoverCheck != "" && s.m.IsRequested {
		s.log(slog.LevelWarn, "takeover_check of '%s' is ignored: only an exclusive program in a cluster has a takeover", s.spec.Name)
	}
	if !s.ownership.Leased || s.checkStartAllowed() != nil {
		s.claimAddresses()
		return
	}
	s.m.Phase = AwaitLease
	s.emit(ClaimLease{})
}

const lostLease = "it has no lease: the lease was lost, as its node could not renew it within ownership_lease"

// handleLeaseChecked continues, delays or cancels a start according to the lease status. If a running process
// loses its lease, the child is stopped and the process waits for a new lease.
func (s *step) handleLeaseChecked(response LeaseChecked) error {
	reason := cmp.Or(response.Refusal, response.Missing)
	switch {
	case s.m.PID != 0 && reason != "":
		if response.Refusal == "" {
			reason = lostLease + "; it waits for " + reason
		}
		s.cause = Cause{Why: reason, Kind: caller.ReasonNoLease}
		s.log(slog.LevelWarn, "stopping %s: %s", s.spec.Name, reason)
		s.stopChild(false, true)
	case s.m.Phase != AwaitLease:
	case response.CheckFailure != "":
		s.failTakeover(response.CheckFailure)
	case response.Refusal != "":
		s.setSpawnErr(SpawnErrRefused, reason)
		s.setMissing("", "", "")
		s.m.BlockedBy = ""
		s.cause = Cause{Why: reason, Kind: caller.ReasonOther}
		return cancelStart(s)
	case reason == "":
		s.setMissing("", "", "")
		s.m.BlockedBy = ""
		if s.m.Cause.Kind == caller.ReasonNoLease { // The reason for the stop is no longer true.
			s.m.Cause = Cause{
				Why:  "started again after a stop for lack of a lease (ownership_lease)",
				Kind: caller.ReasonNewLease,
			}
		}
		s.claimAddresses()
	default:
		s.setMissing(cmp.Or(response.Kind, WaitForLease), reason, "")
		s.m.BlockedBy = response.Culprit
		if s.m.Addresses != nil {
			s.releaseAddresses()
		}
	}
	return nil
}

// handleFenced handles the exit of a child whose lease ended before the daemon could stop it, as on a paused host.
// That counts as a stop for the lost lease, and not as a crash.
func handleFenced(s *step, ev Event) error {
	s.cause = Cause{Why: lostLease, Kind: caller.ReasonNoLease}
	s.log(slog.LevelWarn, "%s was killed: %s", s.spec.Name, lostLease)
	s.m.StartAgain = true
	s.m.PendingStart = nil
	s.m.Hung = false
	s.m.Overtime = false
	s.changeState(Stopping, s.m.PID)
	return enterStopped(s, ev)
}

// failTakeover makes the process FATAL without retries, because the cluster tries the other nodes first.
func (s *step) failTakeover(reason string) {
	s.setSpawnErr(SpawnErrTakeoverCheck, TakeoverCheckOption+" failed: "+reason)
	s.setMissing("", "", "")
	s.m.Phase = NoPhase
	s.m.BlockedBy = ""
	s.m.State = Backoff // Event listeners expect FATAL to follow BACKOFF.
	_ = enterFatal(s, nil)
	s.log(slog.LevelWarn, "gave up: %s entered FATAL state, %s", s.spec.Name, s.m.SpawnErr)
}

// Majority is the value of Info.Culprit while a start waits for a lease in a network partition without a
// majority.
const Majority = "a majority of the voters"
