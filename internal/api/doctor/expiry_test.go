package doctor

import (
	"slices"
	"testing"
	"time"
)

func credentialAt(now time.Time, kind CredentialKind, name string, lifetime, left time.Duration) []Credential {
	return []Credential{{Kind: kind, Name: name, Issued: now.Add(left - lifetime), Expires: now.Add(left)}}
}

func TestExpiringCredentials(t *testing.T) {
	now := time.Now()
	for _, c := range []struct {
		kind           CredentialKind
		lifetime, left time.Duration
		want           Severity
	}{
		{kind: NodeCertificate, lifetime: 90 * oneDay, left: 29 * oneDay},
		{kind: NodeCertificate, lifetime: 90 * oneDay, left: 22 * oneDay, want: Warning},
		{kind: NodeCertificate, lifetime: time.Minute, left: 19 * time.Second},
		{kind: NodeCertificate, lifetime: time.Minute, left: 0, want: Error},
		{kind: AuthorityCertificate, lifetime: 7300 * oneDay, left: 181 * oneDay},
		{kind: AuthorityCertificate, lifetime: 7300 * oneDay, left: 179 * oneDay, want: Warning},
		{kind: PortCertificate, lifetime: 365 * oneDay, left: 31 * oneDay},
		{kind: PortCertificate, lifetime: 365 * oneDay, left: 29 * oneDay, want: Warning},
		{kind: SigningCertificate, lifetime: 365 * oneDay, left: -oneDay, want: Error},
		{kind: AccessToken, lifetime: 90 * oneDay, left: 15 * oneDay},
		{kind: AccessToken, lifetime: 90 * oneDay, left: 13 * oneDay, want: Warning},
		{kind: AccessToken, lifetime: 8 * oneDay, left: 6 * oneDay, want: Warning},
		{kind: AccessToken, lifetime: 90 * oneDay, left: -oneDay, want: Warning},
	} {
		var got Severity
		for _, p := range ExpiringCredentials(credentialAt(now, c.kind, "x", c.lifetime, c.left), now) {
			got += p.Severity
		}
		if got != c.want {
			t.Errorf("%s with %v of %v left: got %q, want %q", c.kind, c.left, c.lifetime, got, c.want)
		}
	}
}

func TestExpiryIsListedOnce(t *testing.T) {
	now := time.Now()
	var found []Problem
	for _, nick := range []string{"n1", "n2"} {
		credentials := slices.Concat(credentialAt(now, NodeCertificate, nick, 90*oneDay, oneDay),
			credentialAt(now, AccessToken, "ci", 90*oneDay, oneDay))
		found = append(found, FoundBy(nick, append(ExpiringCredentials(credentials, now), NoHolder(true)))...)
	}
	if list := Merge("n1", found); len(list) != 2 {
		t.Errorf("got %+v, want one problem for the missing key and one for the token", list)
	}
}
