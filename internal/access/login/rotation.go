package login

import "slices"

// HasAuthority reports whether t accepts the cluster authority with the given fingerprint.
func (t Trust) HasAuthority(fingerprint string) bool {
	return t.Authority == fingerprint || slices.Contains(t.Successors, fingerprint)
}

// WithSuccessor returns a copy of t that also accepts an authority that is about to replace t.Authority.
func (t Trust) WithSuccessor(fingerprint string) Trust {
	if t.Authority != "" {
		t.Successors = append(slices.Clone(t.Successors), fingerprint)
	}
	return t
}

// SettledOn returns a copy of t in which one of its successors has replaced the earlier authorities. It ignores any
// other fingerprint, so that a node cannot introduce an authority that the user has not asked for.
func (t Trust) SettledOn(fingerprint string) Trust {
	if i := slices.Index(t.Successors, fingerprint); i >= 0 {
		t.Authority, t.Successors = fingerprint, t.Successors[i+1:]
	}
	return t
}
