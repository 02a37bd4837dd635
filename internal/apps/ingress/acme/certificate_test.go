package acme

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

func TestParseCertificateInAnyOrder(t *testing.T) {
	leaf, key := newPair(shop, "middle")
	middle, _ := newPair("middle", "root")
	root, _ := newPair("root", "root")
	want := leaf + middle + root + key
	for i, text := range []string{
		want, key + root + middle + leaf, root + leaf + "a comment\n" + key + leaf + middle,
		strings.TrimSpace(strings.ReplaceAll(want, "\n", "\r\n")),
	} {
		if c, err := ParseCertificate(secret.String(text)); err != nil || c.PEM.Reveal() != want {
			t.Errorf("text %d is not sorted: %v", i, err)
		}
	}
}

func TestCheckCertificateRefuses(t *testing.T) {
	leaf, key := newPair(shop, "root")
	_, otherKey := newPair(shop, "root")
	for _, test := range []struct {
		text, want string
		age        time.Duration
	}{
		{text: key, want: "no certificate"},
		{text: leaf, want: "no private key"},
		{text: leaf + otherKey, want: "does not match"},
		{text: leaf + key + otherKey, want: "several private keys"},
		{text: leaf + strings.ReplaceAll(key, "EC PRIVATE", "ENCRYPTED PRIVATE"), want: "passphrase"},
		{text: strings.ReplaceAll(key, "EC PRIVATE KEY", "CERTIFICATE"), want: "damaged"},
		{text: leaf + key, age: lifetime + day, want: "expired"},
		{text: leaf + key, age: -day, want: "not valid before"},
	} {
		err := CheckCertificate(secret.String(test.text), time.Now().Add(test.age))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("error = %v, want %q", err, test.want)
		}
	}
}

func FuzzParseCertificate(f *testing.F) {
	f.Add(newCertificate(shop).PEM.Reveal())
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseCertificate(secret.String(text))
		if err != nil {
			return
		}
		if again, err := ParseCertificate(c.PEM); err != nil || again.PEM != c.PEM {
			t.Errorf("the result changes when it is parsed again: %v", err)
		}
	})
}

func TestOnlySameWildcardCoversWildcard(t *testing.T) {
	for name, want := range map[string]bool{"*.A.test": true, "b.a.test": false, "a.test": false, "*.test": false} {
		if got := newCertificate(name).Covers("*.a.test"); got != want {
			t.Errorf("a certificate for %s: Covers = %v, want %v", name, got, want)
		}
	}
}
