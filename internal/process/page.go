package process

import (
	"log/slog"
	"time"
)

// An open port does not show that a server works. So a replica with a domain stays STARTING after its ready_check has
// passed, until the owner of the machine has requested the replica's page, which Web.FrontPage names.

// maxPageVerdict is how long the owner may need beyond ready_timeout to compare the page with the previous version's.
const maxPageVerdict = 2 * time.Minute

// Gate describes a RUNNING replica whose page has not been good yet, although that of another replica was. The zero
// value means that the replica is admitted for the rest of its run.
type Gate struct {
	// Reason is a clause that compares the two pages.
	Reason string `json:"reason,omitempty"`
	// IsWithheld is true while another replica serves well. The replica is then unhealthy, and gets no visitors.
	IsWithheld bool `json:"withheld,omitempty"`
	// HasFailed is true if a command has started the replica in place of one that served well.
	HasFailed bool `json:"failed,omitempty"`
}

// IsTolerated reports whether the replica is withheld, but halts no command, because no good page was lost for it.
func (g Gate) IsTolerated() bool { return g.IsWithheld && !g.HasFailed }

// FailsVisitors reports whether the replica gets visitors despite its bad page, because no other replica serves well.
func (g Gate) FailsVisitors() bool { return g.Reason != "" && !g.IsWithheld }

// Gate returns the state of the replica's admission. Unless it is zero, the owner of the machine must keep requesting
// the page, and report changes with PageChecked.
func (m *Machine) Gate() Gate { return m.m.Gate }

// AwaitsPage reports whether the start waits for PageChecked. The owner of the machine must limit that wait, because
// ready_timeout no longer applies.
func (m *Machine) AwaitsPage() bool { return m.m.AwaitsPage && m.spec.HasDomain() }

// handlePageChecked ends the wait for the page.
func (s *step) handlePageChecked(ev PageChecked) {
	if !s.m.AwaitsPage {
		return
	}
	s.m.AwaitsPage = false
	if ev.Err == "" {
		s.m.Gate = ev.Gate // The change of state must carry the gate, or visitors could arrive in between.
		s.enterRunning("it is ready (%s)", s.spec.Ready)
		if ev.Gate != (Gate{}) {
			s.announceGate()
		}
		return
	}
	s.setSpawnErr(SpawnErrBadPage, ev.Err)
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	s.m.Backoff = max(s.m.Backoff, s.spec.StartRetries) // Further tries would only delay the rollback.
	s.stopForTimeout()
}

// handlePageRechecked updates the gate of a RUNNING replica that is not admitted yet.
func handlePageRechecked(s *step, ev Event) error {
	if checked, ok := ev.(PageChecked); ok && s.m.Gate != (Gate{}) && checked.Gate != s.m.Gate {
		s.m.Gate = checked.Gate
		s.announceGate()
	}
	return nil
}

func (s *step) announceGate() {
	if s.m.Gate == (Gate{}) {
		s.log(slog.LevelInfo, "%s is admitted: its page is good", s.spec.Name)
	} else {
		s.log(slog.LevelWarn, "%s: %s", s.spec.Name, s.m.Gate.Reason)
	}
	s.emit(HealthChanged{Info: s.Info()})
}
