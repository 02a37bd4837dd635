package enroll

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// dir is a Folder that keeps no backup copies of its files.
type dir string

func (d dir) Path(name string) string { return filepath.Join(string(d), name) }

func (d dir) Read(name string, check func([]byte) error) ([]byte, error) {
	data, err := os.ReadFile(d.Path(name))
	if err == nil {
		err = check(data)
	}
	return data, err
}

func (d dir) Write(name string, data []byte) error { return os.WriteFile(d.Path(name), data, 0o600) }

func (d dir) Load(name string, into any) error {
	data, err := os.ReadFile(d.Path(name))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, into)
}

func (d dir) Save(name string, from any) error {
	data, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return d.Write(name, data)
}

// host is a test node that listens on its own port.
type host struct {
	*Manager
	t       *testing.T
	dir     dir
	ln      net.Listener
	address string
	present map[string]bool // present holds the identifiers that this node considers running.
}

func newcomer(nick string, ln net.Listener) Newcomer {
	return Newcomer{
		Nick:       nick,
		Identifier: nick + ":1",
		Port:       ln.Addr().(*net.TCPAddr).Port,
		Hosts:      []string{"127.0.0.1", nick},
	}
}

func listen(t *testing.T) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	return ln
}

// run installs the identity files and starts a host with them.
func run(t *testing.T, nick string, ln net.Listener, files map[string][]byte) *host {
	t.Helper()
	h := &host{t: t, dir: dir(t.TempDir()), ln: ln, address: ln.Addr().String(), present: map[string]bool{}}
	if _, err := certs.Install(string(h.dir), files, -1, -1); err != nil {
		t.Fatal(err)
	}
	var err error
	if h.Manager, err = Open(h.dir, slog.New(slog.DiscardHandler)); err != nil {
		t.Fatal(err)
	}
	h.SetSelf(certs.Member{
		Nick:       nick,
		Identifier: nick + ":1",
		Address:    h.address,
	}, func(identifier string) bool { return h.present[identifier] }, func(certs.Shared) {})
	mux := http.NewServeMux()
	mux.Handle(Path, h)
	mux.Handle(JoinPath, h.JoinHandler())
	server := &http.Server{Handler: mux, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	go server.Serve(tls.NewListener(ln, h.Node.Server()))
	t.Cleanup(func() { server.Close() })
	return h
}

func founder(t *testing.T) *host {
	t.Helper()
	ln := listen(t)
	files, err := CreateCluster(newcomer("one", ln), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return run(t, "one", ln, files)
}

// join joins a new host with a fresh token, and returns its identity files.
func (h *host) join(nick string, ln net.Listener) (map[string][]byte, error) {
	h.t.Helper()
	text, err := h.JoinToken(time.Minute, 1)
	if err != nil {
		h.t.Fatal(err)
	}
	token, err := certs.ParseToken(text)
	if err != nil {
		h.t.Fatal(err)
	}
	admission, err := Join(h.t.Context(), token, newcomer(nick, ln))
	return admission.Files, err
}

func (h *host) add(nick string) *host {
	h.t.Helper()
	ln := listen(h.t)
	files, err := h.join(nick, ln)
	if err != nil {
		h.t.Fatal(err)
	}
	if files[certs.AuthorityKey] != nil {
		h.t.Error("the key of the authority was sent")
	}
	return run(h.t, nick, ln, files)
}

func TestJoin(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	if len(two.Shared().Nodes) != 2 || two.Shared().Secrets.List[0] != one.Shared().Secrets.List[0] {
		t.Errorf("the newcomer knows %+v", two.Shared())
	}
	one.present["two:1"] = true
	three := one.add("three")
	if len(two.Shared().Nodes) != 3 {
		t.Error("the others have not learned of the newcomer")
	}
	if _, err := two.JoinToken(time.Minute, 1); !errors.Is(err, certs.ErrNoAuthority) ||
		!strings.HasSuffix(err.Error(), ": ask one") {
		t.Errorf("a node without the key: %v", err)
	}
	one.present["three:1"] = true
	if _, err := one.join("three", three.ln); err == nil || !strings.Contains(err.Error(), "runs") {
		t.Errorf("a node that runs has joined: %v", err)
	}
	text, _ := one.JoinToken(time.Minute, 1)
	token, _ := certs.ParseToken(text)
	taken := newcomer("two", listen(t))
	taken.Identifier = "other:1"
	if _, err := Join(t.Context(), token, taken); err == nil || !strings.Contains(err.Error(), "another identifier=") {
		t.Errorf("two nodes have one nick: %v", err)
	}
	taken.Nick = "one"
	if _, err := Join(t.Context(), token, taken); err == nil || strings.Contains(err.Error(), "revoke") {
		t.Errorf("the nick of the node that is asked, which runs: %v", err)
	}
	if _, err := Join(t.Context(), token, newcomer("four", listen(t))); err != nil {
		t.Errorf("a refusal has cost the use of the token: %v", err)
	}
	if _, err := Join(t.Context(), token, newcomer("five", listen(t))); err == nil ||
		!strings.Contains(err.Error(), certs.ErrToken.Error()) {
		t.Errorf("a token for one host: %v", err)
	}
}

// TestRenewed checks that the node with the CA key renews certificates that expired while their nodes were
// down.
func TestRenewed(t *testing.T) {
	one := founder(t)
	two, three := one.add("two"), one.add("three")
	authority, err := certs.OpenAuthority(string(one.dir))
	if err != nil {
		t.Fatal(err)
	}
	request, err := two.Node.RenewalRequest()
	if err != nil {
		t.Fatal(err)
	}
	ended, err := authority.Sign(request, time.Nanosecond)
	if err == nil {
		err = two.Node.Use(ended)
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := one.Rotate(t.Context(), map[string]bool{"three:1": true}); err != nil {
		t.Fatal(err)
	}
	if err := two.Sync(t.Context(), three.address); err == nil || !strings.Contains(err.Error(), "has expired") {
		t.Errorf("who cannot renew it: %v", err)
	}
	if len(two.Shared().Secrets.List) != 1 || two.Shared().Secrets.List[0] == one.Shared().Secrets.List[0] {
		t.Error("a certificate that has ended was good for the secret")
	}
	if err := two.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	if two.Shared().Secrets.List[0] != one.Shared().Secrets.List[0] || !two.Node.ExpiresAt().After(time.Now()) {
		t.Error("the certificate or the secret is the old one")
	}
	if again, err := Open(two.dir, slog.New(slog.DiscardHandler)); err != nil ||
		!again.Node.ExpiresAt().Equal(two.Node.ExpiresAt()) {
		t.Errorf("the certificate is not kept: %v", err)
	}
}

// TestRenewsAfterClockSet checks that the certificate is renewed when the wall clock jumps past the renewal
// time, which the timer does not notice.
func TestRenewsAfterClockSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, err := CreateCluster(Newcomer{Nick: "one", Identifier: "one:1"}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		folder := dir(t.TempDir())
		if _, err := certs.Install(string(folder), files, -1, -1); err != nil {
			t.Fatal(err)
		}
		m, err := Open(folder, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go m.Run(ctx)
		synctest.Wait()
		authority, err := certs.OpenAuthority(string(folder))
		if err != nil {
			t.Fatal(err)
		}
		request, err := m.Node.RenewalRequest()
		if err != nil {
			t.Fatal(err)
		}
		// Installing a certificate that expires soon has the same effect as a clock that jumps forward.
		soon, err := authority.Sign(request, 3*time.Minute)
		if err == nil {
			err = m.Node.Use(soon)
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Minute)
		before := m.Node.ExpiresAt()
		m.ClockSet()
		if synctest.Wait(); !m.Node.ExpiresAt().After(before) {
			t.Error("the certificate was not renewed")
		}
	})
}

// TestRenewsInTime checks that a node renews its certificate automatically after two thirds of its lifetime.
func TestRenewsInTime(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	authority, err := certs.OpenAuthority(string(one.dir))
	if err != nil {
		t.Fatal(err)
	}
	request, err := two.Node.RenewalRequest()
	if err != nil {
		t.Fatal(err)
	}
	short, err := authority.Sign(request, 3*time.Second)
	if err == nil {
		err = two.Node.Use(short)
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { two.Run(ctx); close(ended) }()
	deadline, tick := time.After(time.Minute), time.NewTicker(10*time.Millisecond)
	defer tick.Stop()
	for two.Node.Lifetime() < time.Minute {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatal("the certificate was not renewed")
		}
	}
	stop()
	<-ended
}

func TestRevoke(t *testing.T) {
	one := founder(t)
	two, three := one.add("two"), one.add("three")
	before := one.Shared().Secrets.List
	running := map[string]bool{"two:1": true, "three:1": true}
	if err := one.Revoke(t.Context(), "three", running); err != nil {
		t.Fatal(err)
	}
	if len(two.Shared().RevokedByIdentifier()) != 1 || slices.Equal(two.Shared().Secrets.List, before) ||
		!slices.Equal(two.Shared().Secrets.List, one.Shared().Secrets.List) {
		t.Errorf("two knows %+v", two.Shared())
	}
	if three.ExclusionReason() == nil || !slices.Equal(three.Shared().Secrets.List, before) {
		t.Error("who was revoked does not know it, or knows too much")
	}
	if err := two.Sync(t.Context(), three.address); !errors.Is(err, certs.ErrPeerRevoked) || two.ExclusionReason() != nil {
		t.Errorf("who calls a revoked node takes itself for one: %v", err)
	}
	for name, want := range map[string]error{"three": ErrUnknown, "one": ErrSelf} {
		if err := one.Revoke(t.Context(), name, running); !errors.Is(err, want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	one.present["two:1"] = true
	files, err := one.join("three", three.ln)
	if err != nil {
		t.Fatal(err)
	}
	back := run(t, "three", listen(t), files)
	if len(two.Shared().RevokedByIdentifier()) != 0 || back.ExclusionReason() != nil {
		t.Error("who joined anew is still out")
	}
	if err := back.Sync(t.Context(), two.address); err != nil {
		t.Error(err)
	}
}

// TestRevokedAway checks that a node that was revoked while it was down learns that from the first peer that it
// calls.
func TestRevokedAway(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	s := one.Shared()
	if err := one.update(func(certs.Shared) (certs.Shared, error) {
		return s.Revoke(two.Node.Key(), s.Nodes[two.Node.Key()]), nil
	}); err != nil {
		t.Fatal(err)
	}
	if err := two.Sync(t.Context(), one.address); !errors.Is(err, certs.ErrRevoked) || two.ExclusionReason() == nil {
		t.Errorf("the revoked node: %v", err)
	}
}

// TestRotateWithoutAnswer checks that the secret stays unchanged if a running node cannot be given the new
// secret.
func TestRotateWithoutAnswer(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	two.ln.Close()
	before := one.Shared().Secrets.List
	if err := one.Rotate(t.Context(), map[string]bool{"two:1": true}); err == nil ||
		!strings.Contains(err.Error(), "two") {
		t.Errorf("a node has not heard of it: %v", err)
	}
	if !slices.Equal(one.Shared().Secrets.List, before) {
		t.Error("the secret is another one")
	}
	if err := one.Rotate(t.Context(), nil); err != nil || slices.Equal(one.Shared().Secrets.List, before) {
		t.Errorf("with nobody there: %v", err)
	}
}

func TestStrangers(t *testing.T) {
	one, other := founder(t), founder(t)
	if _, err := post(t.Context(), &tls.Config{InsecureSkipVerify: true}, one.address, Path, message{}); err == nil ||
		!strings.Contains(err.Error(), certs.ErrNoCertificate.Error()) {
		t.Errorf("without a certificate: %v", err)
	}
	if err := other.Sync(t.Context(), one.address); err == nil {
		t.Error("nodes of two clusters have met")
	}
	if _, err := Open(dir(t.TempDir()), slog.New(slog.DiscardHandler)); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a host without an identity: %v", err)
	}
}

func TestFailedRenewalIsRetriedAfterPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		m := loneNode(t, slog.New(slog.NewTextHandler(&log, nil)))
		mustSucceed(t, os.Remove(m.folder.Path(certs.AuthorityKey)))
		pause := m.Node.Lifetime() / retryDivisor
		ctx, stop := context.WithDeadline(t.Context(), m.Node.RenewAt().Add(pause+pause/2))
		defer stop()
		m.runRenewals(ctx)
		if got := strings.Count(log.String(), "not renewed yet"); got != 2 {
			t.Errorf("got %d attempts, want 2:\n%s", got, &log)
		}
	})
}
