package acme

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// Condition classifies the certificate of a name.
type Condition int

// These are the values of Condition.
const (
	Valid     Condition = iota
	Awaited             // The first order has no result yet.
	Expiring            // The certificate is in the last sixth of its lifetime.
	Missing             // The name has no certificate, or an expired one.
	Untrusted           // The authority's certificate is from a staging authority, or less trusted than the one that serves.
	Removed             // A certificate that a user has removed serves until its successor arrives.
	Exposed             // A certificate from before a rotation serves until its successor arrives.
)

// Status describes the certificate of a name to users.
type Status struct {
	Condition Condition
	// Expires is zero if the name has no certificate.
	Expires time.Time
	// Problem is empty if the condition is Valid.
	Problem string
	// IsOwn is true if a user has installed the certificate.
	IsOwn bool
	// HasObstacle is true if the Problem names a reason why the name gets no new certificate.
	HasObstacle bool
	// NeedsExternalAccount is true if that reason is an authority that accepts only external accounts.
	NeedsExternalAccount bool
	// IsDistrusted is true if the Problem says that the authority's certificate is unfit for browsers.
	IsDistrusted bool
	// IsPending is true if an order that may solve the Problem is due or under way.
	IsPending bool
	// Terms is the URL of the authority's terms, if the app's last deploy has made the cluster accept them.
	Terms string
}

// Status returns the status of a name.
func (s State) Status(n Need, now time.Time) (status Status) {
	if account := s.Records.get(accountKind, s.Authority, ""); account.Deploy == n.Deploy {
		status.Terms = account.Terms
	}
	chosen := s.choose(n, now)
	c := chosen.certificate
	if c != nil {
		status.Expires, status.IsOwn = c.Leaf.NotAfter, c == n.Own
	}
	last := s.Records.get(orderKind, s.Authority, n.Name).Order
	reason := cmp.Or(n.Obstacle, last.Failure)
	distrust := s.describeDistrust(n, chosen, now)
	status.IsDistrusted = distrust != ""
	switch {
	case c == nil && reason == "":
		status.Condition, status.Problem = Awaited, "no certificate yet: it is being ordered"
	case c == nil:
		status.Condition, status.Problem = Missing, "no certificate"
	case c.hasExpired(now):
		status.Condition, status.Problem = Missing, "the certificate expired on "+formatTime(status.Expires)
	case now.After(c.lastPart(6)):
		status.Condition, status.Problem = Expiring, "the certificate expires on "+formatTime(status.Expires)
		reason = cmp.Or(distrust, reason)
	case s.Records.isExposed(chosen.record):
		status.Condition, status.Problem = Exposed, "the key from before rotate-authority serves until it is replaced"
		reason = cmp.Or(distrust, reason)
	case distrust != "":
		status.Condition, status.Problem = Untrusted, distrust
		return status
	case chosen.Kind == removedKind && domain.IsWildcard(n.Name):
		status.Condition, status.Problem = Removed, "the removed certificate serves until "+formatTime(status.Expires)
	case chosen.Kind == removedKind:
		status.Condition, status.Problem = Removed, "the removed certificate serves until an ordered one arrives"
	default:
		return status
	}
	if reason != "" && !status.IsOwn {
		status.Problem += ": " + reason
		status.HasObstacle = true
		status.NeedsExternalAccount = n.Obstacle == "" && last.NeedsExternalAccount
	}
	if n.Obstacle == "" {
		at, _ := s.orderTime(n)
		status.IsPending = last.Node != "" || !at.After(now)
	}
	return status
}

// describeDistrust says why the certificate of the authority is unfit for browsers, or returns "".
func (s State) describeDistrust(n Need, chosen storedRecord, now time.Time) string {
	offered := s.Records.get(certificateKind, s.Authority, n.Name)
	switch {
	case chosen.Kind == "" || chosen.certificate.hasExpired(now):
		return ""
	case chosen.isStaging():
		return "the certificate is from a staging authority, which browsers do not trust"
	case offered.certificate == nil || offered.certificate == chosen.certificate || offered.certificate.hasExpired(now):
		return ""
	case offered.isStaging():
		return "the previous certificate is kept while it is valid, because the new one is from a staging authority"
	case offered.trust() < chosen.trust():
		return "the previous certificate is kept while it is valid, because the new one has an untrusted root, " +
			"as from a staging authority"
	}
	return ""
}

// IsPrivateName reports whether a name cannot exist in the public DNS, so that no public authority may be asked for it.
func IsPrivateName(name string) bool {
	dot := strings.LastIndexByte(name, '.')
	return dot < 0 || slices.Contains([]string{".test", ".localhost", ".local", ".internal"}, name[dot:])
}
