package acme

import (
	"slices"
	"strings"
	"time"
	"unicode"
)

// trust says how likely clients are to accept a certificate. A greater value is better.
type trust int

const (
	stagingTrust  trust = iota // The authority is meant for tests.
	unknownTrust               // This node lacks the root, but clients may have it.
	verifiedTrust              // The chain leads to a root of this node.
)

// Choose returns the certificate that this node serves for a name, or nil. A user's valid certificate always wins.
// Otherwise Choose prefers the certificate from this node's authority. It returns another valid certificate if the
// preferred one is missing or less trusted, so that neither a change of the authority nor a misconfigured peer causes
// an outage.
func (s State) Choose(n Need, now time.Time) *Certificate { return s.choose(n, now).certificate }

// ServesBrowsers reports whether a name has a valid certificate that is not from a staging authority.
func (s State) ServesBrowsers(n Need, now time.Time) bool {
	r := s.choose(n, now)
	return r.certificate != nil && !r.certificate.hasExpired(now) && !r.isStaging()
}

// choose is like Choose, but returns the whole record. For a user's installed certificate, the record's Kind is empty.
func (s State) choose(n Need, now time.Time) (best storedRecord) {
	var candidates []storedRecord
	if n.Own.Covers(n.Name) {
		own := storedRecord{certificate: n.Own}
		if !n.Own.hasExpired(now) {
			return own
		}
		candidates = append(candidates, own)
	}
	for _, authority := range []string{s.LocalAuthority, s.Authority} {
		if r := s.Records.get(certificateKind, authority, n.Name); r.certificate != nil {
			candidates = append(candidates, r)
		}
	}
	candidates = append(candidates, s.Records.certificates[n.Name]...)
	for _, r := range s.Records.removed {
		if s.appliesTo(r.record, n.Name) || s.inherits(r.record, n.Name) {
			candidates = append(candidates, r)
		}
	}
	for _, r := range candidates {
		if !r.certificate.hasExpired(now) && (best.certificate == nil || s.outranks(r, best)) {
			best = r
		}
	}
	if best.certificate == nil && candidates != nil {
		return candidates[0] // The local clock may be wrong, so the clients decide.
	}
	return best
}

// outranks reports whether the certificate a is better than b, which would otherwise be preferred.
func (s State) outranks(a, b storedRecord) bool {
	switch {
	case a.certificate == b.certificate:
		return false
	case a.trust() != b.trust():
		return a.trust() > b.trust()
	}
	return a.Kind == certificateKind && !s.Records.isExposed(a.record) && s.Records.isExposed(b.record)
}

// trust rates the record's certificate. It may load the system's root certificates, which takes time and memory, so
// call it only for names with several certificates. A removed certificate never counts as verified, so that a
// certificate from a private authority can replace it.
func (r storedRecord) trust() trust {
	switch {
	case r.isStaging():
		return stagingTrust
	case r.Kind == certificateKind && r.certificate.isVerified():
		return verifiedTrust
	}
	return unknownTrust
}

// isStaging reports whether the URL or the name of a certificate's authority has the word "staging".
func (r storedRecord) isStaging() bool {
	text := strings.ToLower(r.Authority + " " + r.certificate.Leaf.Issuer.CommonName)
	return slices.Contains(strings.FieldsFunc(text, func(c rune) bool { return !unicode.IsLetter(c) }), "staging")
}

// TryOwn reports what would follow if own replaced n.Own: whether it covers the name, and whether the name would lose
// its only valid certificate without the prospect of an ordered one.
func (s State) TryOwn(n Need, own *Certificate, now time.Time) (isCovered, isLost bool) {
	isValid := func(c *Certificate) bool { return c != nil && !c.hasExpired(now) }
	isLost = n.Obstacle != "" && isValid(s.Choose(n, now)) && !isValid(s.Choose(Need{Name: n.Name, Own: own}, now))
	return own.Covers(n.Name), isLost
}
