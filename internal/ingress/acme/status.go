package acme

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Condition classifies the certificate of a name.
type Condition int

// These are the values of Condition.
const (
	Valid    Condition = iota
	Awaited            // The first order has no result yet.
	Expiring           // The certificate is in the last sixth of its lifetime.
	Missing            // The name has no certificate, or an expired one.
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
	// IsPending is true if the name has no valid certificate, and an order is due or under way.
	IsPending bool
	// Terms is the URL of the authority's terms, if the app's last deploy has made the cluster accept them.
	Terms string
}

// Status returns the status of a name.
func (s State) Status(n Need, now time.Time) (status Status) {
	if account := s.Records.get(accountKind, s.Authority, ""); account.Deploy == n.Deploy {
		status.Terms = account.Terms
	}
	c := s.Choose(n, now)
	if c != nil {
		status.Expires, status.IsOwn = c.Leaf.NotAfter, c == n.Own
	}
	last := s.Records.get(orderKind, s.Authority, n.Name).Order
	reason := cmp.Or(n.Obstacle, last.Failure)
	switch {
	case c == nil && reason == "":
		status.Condition, status.Problem = Awaited, "no certificate yet: it is being ordered"
	case c == nil:
		status.Condition, status.Problem = Missing, "no certificate"
	case c.hasExpired(now):
		status.Condition, status.Problem = Missing, "the certificate expired on "+formatTime(status.Expires)
	case now.After(c.lastPart(6)):
		status.Condition, status.Problem = Expiring, "the certificate expires on "+formatTime(status.Expires)
	default:
		return status
	}
	if reason != "" && !status.IsOwn {
		status.Problem += ": " + reason
	}
	if status.Condition != Expiring && n.Obstacle == "" {
		at, _ := s.orderTime(n)
		status.IsPending = last.Node != "" || !at.After(now)
	}
	return status
}

// IsPrivateName reports whether a name cannot exist in the public DNS, so that no public authority may be asked for it.
func IsPrivateName(name string) bool {
	dot := strings.LastIndexByte(name, '.')
	return dot < 0 || slices.Contains([]string{".test", ".localhost", ".local", ".internal"}, name[dot:])
}
