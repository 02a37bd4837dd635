package process

import "time"

// followClusterZone puts the time zone that the cluster has stored for a job into effect. The option schedule_timezone
// takes precedence.
func (s *step) followClusterZone() {
	zone := s.ownership.Job.Zone
	if zone == s.clusterZone {
		return
	}
	s.clusterZone = zone
	if !s.hasCronSchedule() || s.NextRunSpec().Timezone != "" {
		return
	}
	s.setPlan(s.NextRunSpec().Job)
	planned := s.m.NextRun
	// A run that became due during an upgrade in place was already planned in this zone.
	isStillDue := s.isDue(planned) && s.plan.Includes(planned)
	if !planned.IsZero() && !isStillDue {
		s.m.NextRun = s.plan.Next(s.now.Round(0))
	}
}

// setPlan parses the schedule of a job, in the time zone that applies to it.
func (m *Machine) setPlan(j Job) {
	m.plan = j.parseSchedule(m.clusterZone)
	m.pastRuns.knownSince = time.Time{}
}
