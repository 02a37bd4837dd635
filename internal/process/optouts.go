package process

import "time"

// OptOuts lists the defaults that the section of a program turns off, by setting an option to its zero value. They do
// not affect how a child is started, so they are neither hashed nor compared, and a change applies to the running
// process. The replicas of an app have [AppDefaults] instead.
type OptOuts struct {
	// KeepsTree is true if the section says kill_tree=false. See [Spec.TreeRule].
	KeepsTree bool `json:"keeps_tree,omitempty"`
	// StaysFatal is true if the section says retry_fatal=0. See [Spec.RetriesFatal].
	StaysFatal bool `json:"stays_fatal,omitempty"`
}

// SetOptOuts replaces the OptOuts with which the process was configured.
type SetOptOuts struct{ OptOuts }

func (SetOptOuts) kind() kind { return onSetting }

// setOptOuts applies new OptOuts. A retry that they turn off is cancelled. One that they turn on follows the next
// failure, because a user may have stopped the FATAL process.
func (s *step) setOptOuts(o OptOuts) {
	wasRetried := s.spec.RetriesFatal()
	s.m.OptOuts = o
	configured := s.spec
	if s.specAfterAdopted != nil {
		configured = s.specAfterAdopted
	}
	s.setSpec(configured)
	if wasRetried && !s.spec.RetriesFatal() && s.m.State == Fatal {
		s.m.RetryAt = time.Time{}
	}
}

// withOptOuts returns the spec itself if it has the given OptOuts, and otherwise a copy that has them.
func (s *Spec) withOptOuts(o OptOuts) *Spec {
	if s.OptOuts == o {
		return s
	}
	changed := *s
	changed.OptOuts = o
	return &changed
}
