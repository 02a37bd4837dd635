package domain

import (
	"crypto/x509"
	"strings"
	"testing"
)

// FuzzWildcard checks that an entry matches the same names as its certificate, and that no redirect has a wildcard.
func FuzzWildcard(f *testing.F) {
	for _, host := range []string{"b.a.test", "c.b.a.test", "a.test", ".a.test", "*.a.test", "b*.a.test"} {
		f.Add("*.a.test, http://a.test/x", host)
	}
	f.Fuzz(func(t *testing.T, list, host string) {
		entries, _ := ParseList(list)
		asEntry, err := Parse(host)
		isName := err == nil && asEntry.Name == host && !IsWildcard(host)
		for _, e := range entries {
			certificate := x509.Certificate{DNSNames: []string{e.Name}}
			isCovered := certificate.VerifyHostname(host) == nil && !strings.Contains(host, "*")
			isMatched := Match(map[string]bool{e.Name: true}, host) == e.Name
			if isMatched != isCovered && (isMatched || isName) {
				t.Errorf("%s: matched is %v, but covered is %v", e.Name, isMatched, isCovered)
			}
			if isName && Match(map[string]bool{e.Name: true, host: false}, host) != host {
				t.Errorf("%s wins over the exact name", e.Name)
			}
		}
		redirects, _ := ParseRedirects(host, entries)
		for _, r := range redirects {
			if r.RedirectTo == "" || r.Path != "" || strings.Contains(r.Name+r.RedirectTo, "*") {
				t.Errorf("the redirect %+v is accepted", r)
			}
		}
	})
}
