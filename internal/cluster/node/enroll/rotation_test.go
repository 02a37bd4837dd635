package enroll

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expectRefusal(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got the error %v, want %q", err, text)
	}
}

// threeMembers returns nodes that know each other. The first one has the CA key.
func threeMembers(t *testing.T) []*host {
	one := founder(t)
	hosts := []*host{one, one.add("two"), one.add("three")}
	expectMutualTrust(t, hosts)
	return hosts
}

// expectMutualTrust checks that the hosts accept each other, also after any of them has restarted.
func expectMutualTrust(t *testing.T, hosts []*host) {
	t.Helper()
	for _, h := range hosts {
		restarted, err := Open(h.dir, slog.New(slog.DiscardHandler))
		mustSucceed(t, err)
		if restarted.Node.Fingerprint() != h.Node.Fingerprint() || len(restarted.Node.Bundle()) != len(h.Node.Bundle()) {
			t.Fatalf("the files of %s differ from its memory", h.Node.Nick())
		}
		for _, peer := range hosts {
			if peer != h {
				mustSucceed(t, h.Sync(t.Context(), peer.address))
			}
		}
	}
}

func (h *host) planRotation(force bool) *rotationPlan {
	h.t.Helper()
	_, err := h.PrepareRotation(h.t.Context(), force)
	mustSucceed(h.t, err)
	return h.prepared.Load()
}

// rotate replaces the authority, and checks that the hosts then trust only the new one.
func (h *host) rotate(force bool, hosts []*host) Rotation {
	h.t.Helper()
	origin := h.Node.Bundle().Origin()
	rotation, err := h.RotateAuthority(h.t.Context(), h.planRotation(force).Authority)
	mustSucceed(h.t, err)
	for _, peer := range hosts {
		if n := peer.Node; n.IsRotating() || n.Fingerprint() != rotation.Authority || n.Bundle().Origin() != origin {
			h.t.Fatalf("%s has not finished the rotation", n.Nick())
		}
	}
	expectMutualTrust(h.t, hosts)
	return rotation
}

// requestsOfRotation is the number of requests that change something in a cluster of three nodes.
const requestsOfRotation = 9

// sendRequest sends only the request with the given index of a rotation.
func (h *host) sendRequest(plan *rotationPlan, index int) error {
	p := plan.participants[index%3]
	step, err := plan.stepFor(p, []string{stepTrust, stepUse, stepDrop}[index/3], time.Hour)
	mustSucceed(h.t, err)
	_, err = h.sendStep(h.t.Context(), p, step)
	return err
}

func TestInterruptedRotationIsFinishedByAnotherNode(t *testing.T) {
	for sent := 1; sent < requestsOfRotation; sent++ {
		t.Run(fmt.Sprint(sent), func(t *testing.T) {
			t.Parallel()
			hosts := threeMembers(t)
			plan := hosts[1].planRotation(false)
			for i := range sent {
				mustSucceed(t, hosts[1].sendRequest(plan, i))
			}
			expectMutualTrust(t, hosts)
			if got := hosts[2].rotate(false, hosts).Holders; !slices.Equal(got, []string{"one"}) {
				t.Errorf("the holders are %v", got)
			}
			expectRefusal(t, hosts[1].sendRequest(plan, sent), certs.ErrSuperseded.Error())
		})
	}
}

func TestSimultaneousRotationsAgree(t *testing.T) {
	for lead := range requestsOfRotation {
		hosts := threeMembers(t)
		plans := []*rotationPlan{hosts[0].planRotation(false), hosts[1].planRotation(false)}
		var errs [2]error
		for turn := range lead + requestsOfRotation {
			for i, index := range []int{turn, turn - lead} {
				if errs[i] == nil && index >= 0 && index < requestsOfRotation {
					errs[i] = hosts[i].sendRequest(plans[i], index)
				}
			}
			expectMutualTrust(t, hosts)
		}
		if slices.ContainsFunc(hosts, func(h *host) bool { return h.Node.IsRotating() }) {
			t.Fatalf("with a lead of %d requests, neither rotation has finished: %v", lead, errs)
		}
	}
}

// inThePast calls f with a clock that is a day behind.
func inThePast(t *testing.T, f func() error) {
	yesterday := time.Now().Add(-24 * time.Hour).Round(0)
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(yesterday))
		mustSucceed(t, f())
	})
}

func TestRotationWithLostKeyAndExpiredCertificates(t *testing.T) {
	ln := listen(t)
	var files map[string][]byte
	inThePast(t, func() (err error) {
		files, err = CreateCluster(newcomer("one", ln), time.Hour)
		return err
	})
	one := run(t, "one", ln, files)
	hosts := []*host{one, one.add("two"), one.add("three")}
	expectMutualTrust(t, hosts)
	authority, err := certs.OpenAuthority(string(hosts[0].dir))
	mustSucceed(t, err)
	mustSucceed(t, os.Remove(hosts[0].dir.Path(certs.AuthorityKey)))
	for _, h := range hosts {
		request, err := h.Node.RenewalRequest()
		mustSucceed(t, err)
		var expired []byte
		inThePast(t, func() (err error) {
			expired, err = authority.Sign(request, time.Hour)
			return err
		})
		mustSucceed(t, h.installCertificate(expired))
	}
	expectRefusal(t, hosts[1].Sync(t.Context(), hosts[2].address), "expired")
	hosts[1].rotate(false, hosts)
	expectMutualTrust(t, append(hosts, hosts[1].add("four")))
}

func TestRotationLeavesOutAbsentMemberOnlyIfForced(t *testing.T) {
	hosts := threeMembers(t)
	absent := hosts[0]
	absent.ln.Close()
	_, err := hosts[1].PrepareRotation(t.Context(), false)
	expectRefusal(t, err, "one is absent")
	connectionOf := func(h *host) *tls.ConnectionState {
		cert, err := h.Node.Client().GetClientCertificate(nil)
		mustSucceed(t, err)
		return &tls.ConnectionState{PeerCertificates: []*x509.Certificate{cert.Leaf}}
	}
	open := connectionOf(hosts[2])
	if got := hosts[1].rotate(true, hosts[1:]).Absent; !slices.Equal(got, []string{"one"}) {
		t.Errorf("left out: %v", got)
	}
	mustSucceed(t, hosts[1].CheckCertificate(open, "three:1"))
	expectRefusal(t, hosts[1].Node.Server().VerifyConnection(*open), "was replaced")
	expectRefusal(t, hosts[1].CheckCertificate(connectionOf(absent), "one:1"), "unknown authority")
	expectRefusal(t, absent.Sync(t.Context(), hosts[1].address), "unknown authority")
	if newer, _ := absent.Estranged(); !slices.Equal(newer, []string{"two"}) {
		t.Errorf("the absent node has seen a newer authority on %v", newer)
	}
}

func TestRevokedHolderCannotRotate(t *testing.T) {
	hosts := threeMembers(t)
	stolen := hosts[0]
	accomplice := stolen.add("four")
	plan := stolen.planRotation(false)
	stolen.ln.Close()
	mustSucceed(t, hosts[1].Revoke(t.Context(), "one", map[string]bool{"three:1": true}))
	for _, h := range []*host{stolen, accomplice} {
		if h.runStep(t.Context(), plan, stepTrust) == nil || hosts[1].Node.IsRotating() || hosts[2].Node.IsRotating() {
			t.Errorf("%s has started a rotation", h.Node.Nick())
		}
	}
	hosts[1].rotate(false, hosts[1:])
}

func TestRotationAndJoinsExcludeEachOther(t *testing.T) {
	one := founder(t)
	text, err := one.JoinToken(time.Hour, 5)
	mustSucceed(t, err)
	token, err := certs.ParseToken(text)
	mustSucceed(t, err)
	plan := one.planRotation(false)
	two := one.add("two")
	_, err = one.RotateAuthority(t.Context(), plan.Authority)
	expectRefusal(t, err, "joined in the meantime")
	_, err = Join(t.Context(), token, newcomer("three", listen(t)))
	expectRefusal(t, err, "being replaced")

	token.CA = one.rotate(false, []*host{one, two}).Authority
	_, err = Join(t.Context(), token, newcomer("three", listen(t)))
	expectRefusal(t, err, certs.ErrToken.Error())
}

func TestOnlyLastPreparedRotationRuns(t *testing.T) {
	one := founder(t)
	_, err := one.RotateAuthority(t.Context(), "unprepared")
	expectRefusal(t, err, "nothing was changed")
	earlier := one.planRotation(false)
	one.planRotation(false)
	_, err = one.RotateAuthority(t.Context(), earlier.Authority)
	expectRefusal(t, err, "nothing was changed")
}

func TestNoJoinTokenDuringRotation(t *testing.T) {
	one := founder(t)
	plan := one.planRotation(false)
	mustSucceed(t, one.runStep(t.Context(), plan, stepTrust))
	_, err := one.JoinToken(time.Minute, 1)
	expectRefusal(t, err, errRotationUnfinished.Error())
}

// loneNode returns the only node of a cluster. It has no port, so it can run in a synctest bubble.
func loneNode(t *testing.T, logger *slog.Logger) *Manager {
	t.Helper()
	files, err := CreateCluster(Newcomer{Nick: "one", Identifier: "one:1"}, time.Hour)
	mustSucceed(t, err)
	folder := dir(t.TempDir())
	_, err = certs.Install(string(folder), files, -1, -1)
	mustSucceed(t, err)
	m, err := Open(folder, logger)
	mustSucceed(t, err)
	m.SetSelf(certs.Member{Nick: "one", Identifier: "one:1"}, func(string) bool { return false }, func(certs.Shared) {})
	return m
}

// The node cannot reach its own address, as behind NAT.
func TestOldAuthorityStaysForHandshakesInFlight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := loneNode(t, slog.New(slog.DiscardHandler))
		rotation, err := m.PrepareRotation(t.Context(), false)
		mustSucceed(t, err)
		began := time.Now()
		_, err = m.RotateAuthority(t.Context(), rotation.Authority)
		mustSucceed(t, err)
		if took := time.Since(began); took != inFlightGrace {
			t.Errorf("the old authority was dropped after %v, want %v", took, inFlightGrace)
		}
	})
}

func TestOnlyAddressesOfMembersAreRememberedAsEstranged(t *testing.T) {
	one := founder(t)
	unknown := x509.UnknownAuthorityError{Cert: &x509.Certificate{}}
	one.noteAuthorityOf("former", unknown)
	one.noteAuthorityOf(one.address, unknown)
	if _, isKept := one.estranged.Load("former"); isKept {
		t.Error("the certificate of a former address is kept, want it forgotten")
	}
}
