package acme

import (
	"strings"
	"testing"
	"time"
)

func (w *world) chosen() *Certificate {
	s := w.State()
	return s.Choose(s.needOf(shop), time.Now())
}

func TestCertificateIsKeptAgainstLessTrustedOne(t *testing.T) {
	for authority, isVerified := range map[string]bool{"https://acme-staging.test/dir": false, "https://two.test/dir": true} {
		inWorld(t, func(t *testing.T, w *world) {
			w.orderOn("n1")
			w.pass(day)
			first := w.chosen()
			w.change(func() {
				first.isVerified = func() bool { return isVerified }
				w.state.Authority = authority
			})
			w.pass(day)
			w.wantOrders(day, 0, 1)
			if s := w.wantCondition(Untrusted); w.chosen() != first || !strings.Contains(s.Problem, "is kept") {
				t.Errorf("with %s, the first certificate serves: %t; status = %+v", authority, w.chosen() == first, s)
			}
			w.pass(88 * day)
			if c := w.chosen(); c == first || c.hasExpired(time.Now()) {
				t.Errorf("with %s, an expired certificate serves", authority)
			}
		})
	}
}

func TestEquallyTrustedAuthorityTakesOver(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.orderOn("n1")
		w.pass(day)
		w.change(func() { w.state.Authority = "https://two.test/dir" })
		w.pass(time.Minute)
		w.wantCondition(Valid)
		if issuer := w.chosen().Leaf.Issuer.CommonName; issuer != "two.test" {
			t.Errorf("the certificate is from %s", issuer)
		}
	})
}
