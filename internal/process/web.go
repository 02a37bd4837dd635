package process

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// Web holds the options with which the ingress serves a program. It is zero for a program without a domain.
type Web struct {
	// Domains has the entries of the domain option, in the order of the file, and then those of redirect_from.
	Domains []domain.Entry `json:"domains,omitempty"`
	// RequestTimeout limits each of three waits: of a request for a replica, of a request for the head of its response,
	// and of a stop for the open requests.
	RequestTimeout time.Duration `json:"request_timeout,omitempty"`
}

// FrontPage returns the entry that a node requests to find out whether a replica works. A program that has only
// wildcards has none, because the node cannot know which of their names exist.
func (w Web) FrontPage() (_ domain.Entry, exists bool) { return domain.FirstExact(w.Domains) }

// MainEntry returns the front page, or else the first wildcard. The program must have a domain.
func (w Web) MainEntry() domain.Entry {
	if page, exists := w.FrontPage(); exists {
		return page
	}
	return w.Domains[0]
}

// HasDomain reports whether the process is a replica that gets requests from the ingress, at Replica.Port.
func (s *Spec) HasDomain() bool { return len(s.Domains) > 0 }

// ServedDomains returns the entries of the domain option.
func (s *Spec) ServedDomains() []domain.Entry {
	if i := slices.IndexFunc(s.Domains, func(e domain.Entry) bool { return e.RedirectTo != "" }); i >= 0 {
		return s.Domains[:i:i]
	}
	return s.Domains
}
