package process

import (
	"cmp"
	"log/slog"

	"github.com/supvisors/supvisors/internal/caller"
)

// Ownership is what the rules of the cluster say of a process.
type Ownership struct {
	Leased bool   // it runs only while this node has its lease
	RunsOn string // the other node that has the runs of its schedule; "" for this one
	// Unplaced is true if no node may run the job at the moment. RunsOn is then empty.
	Unplaced bool
	Job      ClusterJob
}

// SetOwnership holds from the next start on.
func (m *Machine) SetOwnership(o Ownership) { m.ownership = o }

// Due returns the Unix time at which the schedule wanted the present run, 0 if a user did.
func (m *Machine) Due() int64 { return m.m.Due }

// claimLease is the step of a start between the dependencies and the addresses.
func (s *step) claimLease() {
	if !s.ownership.Leased && s.spec.TakeoverCheck != "" && s.m.Asked {
		s.log(slog.LevelWarn, "takeover_check of '%s' is ignored: it needs the partition_policy QUORUM", s.spec.Name)
	}
	if !s.ownership.Leased || s.forbidden() != nil {
		s.claimAddresses()
		return
	}
	s.m.Phase = AwaitLease
	s.do(ClaimLease{})
}

// leaseChecked lets a start go on, wait or end. A child whose lease ends is stopped, and the process then waits for a new lease.
func (s *step) leaseChecked(answer LeaseChecked) error {
	why := cmp.Or(answer.Refusal, answer.Missing)
	switch {
	case s.m.PID != 0 && why != "":
		if answer.Refusal == "" {
			why = "it has no lease: it waits for " + why
		}
		s.cause = Cause{Why: why, Kind: caller.ReasonNoLease}
		s.log(slog.LevelWarn, "stopping %s: %s", s.spec.Name, why)
		s.stopChild(false, true)
	case s.m.Phase != AwaitLease:
	case answer.CheckFailure != "":
		s.failTakeover(answer.CheckFailure)
	case answer.Refusal != "":
		s.setSpawnErr(SpawnErrRefused, why)
		s.setMissing("", "", "")
		s.m.Culprit = ""
		s.cause = Cause{Why: why, Kind: caller.ReasonOther}
		return callOff(s)
	case why == "":
		s.setMissing("", "", "")
		s.m.Culprit = ""
		if s.m.Cause.Kind == caller.ReasonNoLease { // The reason for the stop is no longer true.
			s.m.Cause = Cause{Why: "started again after a stop for lack of a lease", Kind: caller.ReasonOther}
		}
		s.claimAddresses()
	default:
		s.setMissing(cmp.Or(answer.Kind, WaitForLease), why, "")
		s.m.Culprit = answer.Culprit
		if s.m.Addresses != nil {
			s.releaseAddresses()
		}
	}
	return nil
}

// failTakeover makes the process FATAL without retries, because the cluster tries the other nodes first.
func (s *step) failTakeover(why string) {
	s.setSpawnErr(SpawnErrTakeoverCheck, TakeoverCheckOption+" failed: "+why)
	s.setMissing("", "", "")
	s.m.Phase = NoPhase
	s.m.Culprit = ""
	s.m.State = Backoff // Event listeners expect FATAL to follow BACKOFF.
	_ = fail(s, nil)
	s.log(slog.LevelWarn, "gave up: %s entered FATAL state, %s", s.spec.Name, s.m.SpawnErr)
}

// Majority is the Culprit of a start that waits for a lease in a part without a majority.
const Majority = "a majority of the voters"
