package process

import (
	"log/slog"
	"time"
)

// An open port does not show that a server works. So a replica with a domain stays STARTING after its ready_check has
// passed, until the owner of the machine has requested the replica's page, which is the first entry of its domain.

// maxPageVerdict is how long the owner may need beyond ready_timeout to compare the page with the previous version's.
const maxPageVerdict = 2 * time.Minute

// NeedsPage reports whether a start waits for the replica's page. An HTTP ready_check replaces that wait.
func (s *Spec) NeedsPage() bool { return s.HasDomain() && s.Ready.Kind != CheckHTTP }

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
		s.enterRunning("it is ready (%s)", s.spec.Ready)
		return
	}
	s.setSpawnErr(SpawnErrBadPage, ev.Err)
	s.log(slog.LevelInfo, "spawnerr: %s", s.m.SpawnErr)
	s.m.Backoff = max(s.m.Backoff, s.spec.StartRetries) // Further tries would only delay the rollback.
	s.stopForTimeout()
}
