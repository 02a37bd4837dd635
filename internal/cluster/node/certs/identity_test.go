package certs

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// founder is a certificate authority for one test, with the contents of its files.
type founder struct {
	*Authority
	t         *testing.T
	cert, key []byte
}

func newFounder(t *testing.T) founder {
	t.Helper()
	a, cert, key, err := NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return founder{a, t, cert, key}
}

// node returns a node that has just joined.
func (f founder) node(nick string, lifetime time.Duration) *Node {
	f.t.Helper()
	request, key, err := NewRequest(nick, []string{nick + ".example", "127.0.0.1"})
	if err != nil {
		f.t.Fatal(err)
	}
	cert, err := f.Sign(request, lifetime)
	if err != nil {
		f.t.Fatal(err)
	}
	n, err := NewNode(f.cert, cert, key)
	if err != nil {
		f.t.Fatal(err)
	}
	return n
}

// shake performs a TLS handshake, and returns the server's connection state and the handshake error.
func shake(t *testing.T, server, client *tls.Config) (seen tls.ConnectionState, err error) {
	t.Helper()
	near, far := net.Pipe()
	defer near.Close()
	isExpired := make(chan error, 1)
	s := tls.Server(far, server)
	go func() {
		err := s.Handshake()
		if err != nil {
			far.Close()
		}
		isExpired <- err
	}()
	c := tls.Client(near, client)
	err = c.Handshake()
	if err != nil {
		near.Close()
	}
	return s.ConnectionState(), errors.Join(err, <-isExpired)
}

func TestNodesKnowEachOther(t *testing.T) {
	f := newFounder(t)
	one, two := f.node("one", time.Hour), f.node("two", time.Hour)
	seen, err := shake(t, one.Server(), two.Client())
	if err != nil {
		t.Fatal(err)
	}
	cert, err := one.Peer(&seen)
	if err != nil || KeyOf(cert) != two.Key() || cert.Subject.CommonName != "two" {
		t.Errorf("the caller is %v, %v", cert, err)
	}
	if _, err := shake(t, newFounder(t).node("two", time.Hour).Server(), one.Client()); err == nil {
		t.Error("a node of another cluster was called")
	}
	stranger, err := shake(t, one.Server(), &tls.Config{InsecureSkipVerify: true})
	if err != nil {
		t.Errorf("a browser is refused: %v", err)
	}
	if _, err := one.Peer(&stranger); !errors.Is(err, ErrNoCertificate) {
		t.Errorf("who has shown nothing: %v", err)
	}
	foreign := newFounder(t).node("two", time.Hour)
	seen, err = shake(t, one.Server(), &tls.Config{
		InsecureSkipVerify:   true,
		GetClientCertificate: foreign.Client().GetClientCertificate,
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := one.Peer(&seen); !errors.Is(err, ErrNoCertificate) {
		t.Errorf("a certificate of another cluster: %v", err)
	}
}

func TestRevokedNode(t *testing.T) {
	f := newFounder(t)
	one, two := f.node("one", time.Hour), f.node("two", time.Hour)
	one.Revoked = func(key string) bool { return key == two.Key() }
	seen, err := shake(t, one.Server(), two.Client())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := one.Peer(&seen); !errors.Is(err, ErrRevoked) {
		t.Errorf("a call of a revoked node: %v", err)
	}
	if _, err := shake(t, two.Server(), one.Client()); !errors.Is(err, ErrPeerRevoked) || errors.Is(err, ErrRevoked) {
		t.Errorf("a call to a revoked node: %v", err)
	}
}

// TestRenewal lets a certificate expire, and checks that the node is accepted again with a renewed certificate
// for the same key.
func TestRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFounder(t)
		one, two := f.node("one", 24*time.Hour), f.node("two", time.Minute)
		if left := time.Until(two.RenewAt()); left < 30*time.Second || left > 40*time.Second {
			t.Errorf("a certificate of a minute is renewed after %v", left)
		}
		time.Sleep(2 * time.Minute)
		seen, err := shake(t, one.Server(), two.Client())
		if err != nil {
			t.Fatal(err)
		}
		if cert, err := one.Peer(&seen); !errors.Is(err, ErrExpired) || KeyOf(cert) != two.Key() {
			t.Errorf("a certificate that has ended: %v, %v", cert, err)
		}
		if _, err := shake(t, two.Server(), one.Client()); err == nil {
			t.Error("a node was called whose certificate has ended")
		}
		request, err := two.RenewalRequest()
		if err != nil {
			t.Fatal(err)
		}
		key, before := two.Key(), two.ExpiresAt()
		cert, err := f.Sign(request, time.Minute)
		if err == nil {
			err = two.Use(cert)
		}
		if err != nil {
			t.Fatal(err)
		}
		if two.Key() != key || !two.ExpiresAt().After(before) {
			t.Error("the certificate is not the next one of the same key")
		}
		if _, err := shake(t, two.Server(), one.Client()); err != nil {
			t.Error(err)
		}
	})
}

func TestJoining(t *testing.T) {
	f := newFounder(t)
	one := f.node("one", time.Hour)
	token, err := ParseToken(" " + Token{Address: "h:1", CA: one.Fingerprint(), Secret: "s"}.String() + "\n")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := shake(t, one.Server(), token.ClientTLS()); err != nil {
		t.Error(err)
	}
	if _, err := shake(t, newFounder(t).node("one", time.Hour).Server(), token.ClientTLS()); err == nil ||
		!strings.Contains(err.Error(), "another cluster") {
		t.Errorf("a host that plays the cluster: %v", err)
	}
	for _, bad := range []string{"", "x", "svj_", "svj_x", token.String()[:40], "svj_e30"} {
		if _, err := ParseToken(bad); err == nil {
			t.Errorf("%q is a token", bad)
		}
	}
}

func TestTokens(t *testing.T) {
	now, tokens := time.Now(), Tokens{}
	secret, err := tokens.Add(Grant{Until: now.Add(time.Hour), Uses: 2}, now)
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []error{nil, nil, ErrToken} {
		if err := tokens.Use(secret, []string{"a", "b", "c"}[i], now); !errors.Is(err, want) {
			t.Errorf("use %d: %v", i+1, err)
		}
	}
	late, err := tokens.Add(Grant{Until: now.Add(time.Hour), Uses: 1}, now)
	if err != nil {
		t.Fatal(err)
	}
	if err := tokens.Use(late, "a", now.Add(2*time.Hour)); !errors.Is(err, ErrTokenExpired) {
		t.Error(err)
	}
	if _, err := tokens.Add(Grant{Until: now.Add(4 * time.Hour), Uses: 1}, now.Add(3*time.Hour)); err != nil ||
		len(tokens) != 1 {
		t.Errorf("%d tokens are kept, %v", len(tokens), err)
	}
}

// TestBadRequests checks that the authority does not sign invalid certificate requests.
func TestBadRequests(t *testing.T) {
	f := newFounder(t)
	good, _, err := NewRequest("one", nil)
	if err != nil {
		t.Fatal(err)
	}
	nameless, _, err := NewRequest("", nil)
	if err != nil {
		t.Fatal(err)
	}
	long, _, err := NewRequest(strings.Repeat("x", 300), nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, bad := range map[string][]byte{
		"nothing":       nil,
		"cut":           good[:200],
		"a certificate": f.cert,
		"nameless":      nameless,
		"a long name":   long,
	} {
		if _, err := f.Sign(bad, time.Hour); err == nil {
			t.Errorf("%s was signed", name)
		}
	}
}

func TestMerge(t *testing.T) {
	notBefore := Shared{Secrets: Secrets{1, []string{"a"}}}.With("k1", Member{Nick: "one", Identifier: "i1"}).With("k2",
		Member{Nick: "two", Identifier: "i2"})
	revoked := notBefore.Revoke("k2", notBefore.Nodes["k2"]).WithSecrets("b", "a")
	renamed := notBefore.With("k2", Member{Change: 1, Nick: "zwei", Identifier: "i2"})
	for _, pair := range [][2]Shared{{revoked, renamed}, {renamed, revoked}} {
		both, _ := pair[0].Merge(pair[1])
		if len(both.Nodes) != 1 || len(both.RevokedByIdentifier()) != 1 || both.Secrets.List[0] != "b" {
			t.Errorf("merged: %+v", both)
		}
		if again, changed := both.Merge(pair[1]); changed || len(again.Nodes) != 1 {
			t.Error("the same is news")
		}
	}
	if _, changed := revoked.Merge(notBefore); changed {
		t.Error("the past is news")
	}
	restoreErr := revoked.WithJoined("k3", Member{Nick: "two", Identifier: "i2"})
	if len(restoreErr.RevokedByIdentifier()) != 0 {
		t.Errorf("who joined anew is still out: %v", restoreErr.RevokedByIdentifier())
	}
	if again := restoreErr.WithJoined("k4", Member{Nick: "two", Identifier: "i2"}); len(again.Find("two")) != 1 ||
		len(again.Revoked) != 2 || len(again.RevokedByIdentifier()) != 0 {
		t.Errorf("joined twice: %+v", again)
	}
	if len(notBefore.Nodes) != 2 || len(notBefore.Revoked) != 0 {
		t.Error("a value was changed")
	}
}

func TestInstall(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "below", "state")
	content := func(name string) string {
		data, _ := os.ReadFile(filepath.Join(dir, name))
		return string(data)
	}
	first, err := Install(dir, map[string][]byte{"a": []byte("1"), "b": []byte("1")}, -1, -1)
	if err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(dir, "a")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	if err := first.Rollback(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(dir); err == nil {
		t.Error("the folder is left")
	}
	if first, err = Install(dir, map[string][]byte{"a": []byte("1")}, -1, -1); err != nil {
		t.Fatal(err)
	}
	if err := first.Commit(); err != nil {
		t.Error(err)
	}
	second, err := Install(dir, map[string][]byte{"a": []byte("2"), "b": []byte("2")}, -1, -1)
	if err != nil || content("a") != "2" {
		t.Fatal(content("a"), err)
	}
	if err := second.Rollback(); err != nil || content("a") != "1" || content("b") != "" {
		t.Error(content("a"), content("b"), err)
	}
	if err := os.MkdirAll(filepath.Join(dir, "b", "in the way"), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, err := Install(dir, map[string][]byte{"a": []byte("3"), "b": []byte("3")}, -1, -1); err == nil ||
		content("a") != "1" {
		t.Errorf("half of it was done: %q, %v", content("a"), err)
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 2 {
		t.Errorf("it leaves %v", entries)
	}
}

func TestOpenAuthority(t *testing.T) {
	f, dir := newFounder(t), t.TempDir()
	if _, err := OpenAuthority(dir); !errors.Is(err, ErrNoAuthority) {
		t.Error(err)
	}
	if _, err := Install(dir, map[string][]byte{AuthorityCert: f.cert, AuthorityKey: f.key}, -1, -1); err != nil {
		t.Fatal(err)
	}
	if a, err := OpenAuthority(dir); err != nil || !a.cert.Equal(f.Authority.cert) {
		t.Error(err)
	}
	if _, err := Install(dir, map[string][]byte{AuthorityKey: newFounder(t).key}, -1, -1); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenAuthority(dir); err == nil {
		t.Error("the key of another authority is taken")
	}
}
