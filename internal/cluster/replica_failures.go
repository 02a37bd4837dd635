package cluster

// failureLevel says how a replicated program affects the operational status of its application.
type failureLevel int

const (
	noFailure failureLevel = iota
	minorFailure
	majorFailure
)

// failure returns the failure level of the program. Stopped replicas are not desired, so they are no failure. The
// receiver may be nil.
func (p *ProgramView) failure() failureLevel {
	switch {
	case p == nil:
		return noFailure
	case p.Desired > 0 && p.Running == 0:
		return majorFailure
	case p.IsDegraded() || p.Unhealthy > 0:
		return minorFailure
	}
	return noFailure
}

// addFailureOf includes a replicated program in the operational status. If the application has an operational_status
// formula, only that formula decides on a major failure.
func (a *ApplicationView) addFailureOf(p *ProgramView) {
	level := p.failure()
	a.Major = a.Major || (level == majorFailure && a.Rules.Formula == nil)
	a.Minor = !a.Major && (a.Minor || level != noFailure)
}

// addFailuresTo includes all replicated programs of an application in its operational status.
func (s *replicaScheduler) addFailuresTo(a *ApplicationView) {
	for _, p := range s.ofApplication(a.Name) {
		a.addFailureOf(p.view)
	}
}

// setView stores the result of a program's review, which may be nil.
func (s *replicaScheduler) setView(p *program, view *ProgramView) {
	if p.view.failure() != view.failure() {
		s.core.touchApplicationNamed(p.name.Group)
	}
	p.view = view
}

func (c *Core) touchApplicationNamed(name string) {
	if app := c.byApp[name]; app != nil {
		c.touchApplication(app)
	}
}
