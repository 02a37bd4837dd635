package enroll

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// votingHosts returns the members one, two, three and four, which are all serving voters. Only one has the CA key.
func votingHosts(t *testing.T) ([]*host, *Voters) {
	one := founder(t)
	hosts := []*host{one, one.add("two"), one.add("three"), one.add("four")}
	nicks := []string{"one", "two", "three", "four"}
	voters := &Voters{Nicks: nicks, Serving: slices.Clone(nicks)}
	for i, h := range hosts {
		h.SetVoters(func() Voters { return *voters })
		one.changeEntry(h, func(member *certs.Member) { member.Joined = int64(i) }) // Two joins may share a millisecond.
	}
	one.syncWith(hosts[1:]...)
	return hosts, voters
}

// changeEntry changes the entry of other in the shared state of h.
func (h *host) changeEntry(other *host, change func(*certs.Member)) {
	member := h.Shared().Nodes[other.Node.Key()]
	change(&member)
	member.Change += 10
	h.mergeShared(certs.Shared{}.With(other.Node.Key(), member))
}

// wantKeyOn lets each host refill the holders, and checks which hosts then have the key on their disks.
func wantKeyOn(t *testing.T, hosts []*host, want ...string) {
	t.Helper()
	for _, h := range hosts {
		h.refillHolders(t.Context())
	}
	var got []string
	for _, h := range hosts {
		if h.hasAuthorityKey() {
			got = append(got, h.Node.Nick())
		}
	}
	if !slices.Equal(got, want) {
		t.Fatalf("the key is on %q, want %q", got, want)
	}
}

func (h *host) deleteKey() {
	mustSucceed(h.t, os.Remove(h.dir.Path(certs.AuthorityKey)))
	h.publishHolding()
}

func TestKeyGoesToTheOldestFitVoter(t *testing.T) {
	for _, test := range []struct {
		name    string
		prepare func(hosts []*host, voters *Voters)
		want    []string
	}{
		{"all are fit", func([]*host, *Voters) {}, []string{"one", "two"}},
		{"an upgrade is unfinished", func(_ []*host, v *Voters) { v.IsUpgrading = true }, []string{"one"}},
		{"only the last one serves", func(_ []*host, v *Voters) { v.Serving = []string{"four"} }, []string{"one", "four"}},
		{"the holder does not vote", func(_ []*host, v *Voters) { v.Nicks, v.Serving = v.Nicks[1:], v.Serving[1:] },
			[]string{"one", "two", "three"}},
		{"a voter is out of reach", func(h []*host, _ *Voters) { h[1].ln.Close() }, []string{"one", "three"}},
		{"a voter cannot store the key", func(h []*host, _ *Voters) {
			mustSucceed(h[1].t, os.Mkdir(h[1].dir.Path(certs.AuthorityKey), 0o700))
		}, []string{"one", "three"}},
		{"a voter is revoked", func(h []*host, _ *Voters) { h[0].revokeUnnoticed(h[1]) }, []string{"one", "three"}},
		{"a voter knows that it is removed", func(h []*host, _ *Voters) { h[1].SetRemoved(h[1].t.Context(), "two", true) },
			[]string{"one", "three"}},
		{"a voter knows that the holder is removed", func(h []*host, _ *Voters) {
			h[1].SetRemoved(h[1].t.Context(), "one", true)
		}, []string{"one"}},
		{"a voter knows of another holder", func(h []*host, _ *Voters) {
			h[0].copyKeyTo(h[3])
			h[3].syncWith(h[1])
		}, []string{"one", "four"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			hosts, voters := votingHosts(t)
			test.prepare(hosts, voters)
			wantKeyOn(t, hosts, test.want...)
		})
	}
}

func TestNoVoterIsContactedWithoutNeed(t *testing.T) {
	hosts, voters := votingHosts(t)
	one, two, three := hosts[0], hosts[1], hosts[2]
	two.changeEntry(two, func(*certs.Member) {})
	before := three.Checksum()
	three.refillHolders(t.Context())
	if three.Checksum() != before {
		t.Error("a node without the key has contacted a voter")
	}
	voters.IsUpgrading = true
	before = one.Checksum()
	one.refillHolders(t.Context())
	if one.Checksum() != before {
		t.Error("the holder has contacted a voter that needs no key")
	}
}

func TestLostHolderIsReplacedOnlyAfterItsRemoval(t *testing.T) {
	for name, remove := range map[string]func(by, lost *host){
		"removed": func(by, lost *host) { by.SetRemoved(by.t.Context(), lost.Node.Nick(), true) },
		"revoked": (*host).revokeUnnoticed,
	} {
		t.Run(name, func(t *testing.T) {
			hosts, voters := votingHosts(t)
			wantKeyOn(t, hosts, "one", "two")
			hosts[0].ln.Close()
			voters.Serving = voters.Serving[1:]
			wantKeyOn(t, hosts[1:], "two")
			remove(hosts[1], hosts[0])
			wantKeyOn(t, hosts[1:], "two", "three")
			hosts[2].add("five")
		})
	}
}

func TestVoterWhoseResponseIsLostCountsAsHolder(t *testing.T) {
	hosts, voters := votingHosts(t)
	one, two := hosts[0], hosts[1]
	ln := listen(t)
	go http.Serve(tls.NewListener(ln, two.Node.Server()), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte("holder_request")) {
			two.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		two.ServeHTTP(w, r)
	}))
	one.changeEntry(two, func(member *certs.Member) { member.Address = ln.Addr().String() })
	wantKeyOn(t, hosts, "one", "two")

	voters.Serving = slices.Delete(voters.Serving, 1, 2)
	wantKeyOn(t, hosts, "one", "two")
}

func TestUnconfirmedVoterIsAskedAgain(t *testing.T) {
	hosts, _ := votingHosts(t)
	hosts[0].unconfirmedHolders[hosts[2].Node.Key()] = true
	wantKeyOn(t, hosts, "one", "three")
}

func TestDeletedKey(t *testing.T) {
	hosts, _ := votingHosts(t)
	one, two := hosts[0], hosts[1]
	wantKeyOn(t, hosts, "one", "two")
	two.deleteKey()
	two.syncWith(one)
	wantKeyOn(t, hosts, "one")

	one.keyDeletedAt = one.keyDeletedAt.Add(-deletionGrace)
	wantKeyOn(t, hosts, "one", "two")

	for _, h := range hosts[:2] {
		h.deleteKey()
		h.keyDeletedAt = time.Time{}
	}
	wantKeyOn(t, hosts)
}

func TestKeyStaysInPlaceDuringRotation(t *testing.T) {
	hosts, _ := votingHosts(t)
	one, two := hosts[0], hosts[1]
	plan := one.planRotation(false)
	trust := rotationStep{Name: stepTrust, Authority: plan.Certificate}
	_, err := two.applyStep(trust, one.Node.Key())
	mustSucceed(t, err)
	expectRefusal(t, one.refillHolder(t.Context(), two.Node.Key()), "is being replaced")

	_, err = one.applyStep(trust, one.Node.Key())
	mustSucceed(t, err)
	wantKeyOn(t, hosts, "one")

	one.rotate(false, hosts)
	wantKeyOn(t, hosts, "one", "two")
}

func TestHolderThatMissesRotationIsReplaced(t *testing.T) {
	hosts, _ := votingHosts(t)
	one := hosts[0]
	wantKeyOn(t, hosts, "one", "two")
	hosts[1].ln.Close()
	hosts = slices.Delete(hosts, 1, 2)
	one.rotate(true, hosts)
	one.wantHolders("one")
	wantKeyOn(t, hosts, "one", "three")
}

func TestLastHolderHandsTheKeyToAVoter(t *testing.T) {
	for want, set := range map[string]Voters{
		"four":  {Nicks: []string{"one", "three", "four"}, Serving: []string{"four"}},
		"three": {Nicks: []string{"one", "three"}},
		"two":   {Nicks: []string{"one"}},
	} {
		hosts, voters := votingHosts(t)
		*voters = set
		mustSucceed(t, hosts[0].HandOverAuthority(t.Context(), "one:1"))
		hosts[0].wantHolders(slices.Sorted(slices.Values([]string{"one", want}))...)
	}
}

func TestRunningHolderIsAskedFirstForJoinToken(t *testing.T) {
	hosts, _ := votingHosts(t)
	wantKeyOn(t, hosts, "one", "two")
	three := hosts[2]
	three.syncWith(hosts[0])
	for _, running := range slices.Repeat(hosts[:2], 4) {
		clear(three.present)
		three.present[running.self().Identifier] = true
		text, err := three.RequestJoinToken(t.Context(), time.Minute, 1)
		mustSucceed(t, err)
		if token, err := certs.ParseToken(text); err != nil || token.Address != running.address {
			t.Errorf("got a token of %s (%v), want one of %s", token.Address, err, running.address)
		}
	}
}

func TestRunRefillsTheHolders(t *testing.T) {
	one := founder(t)
	one.SetVoters(func() Voters { return Voters{Nicks: []string{"one", "two"}, Serving: []string{"one", "two"}} })
	two := one.add("two")
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	two.SetSelf(two.self(), two.isRunning, func(s certs.Shared) {
		if len(s.Holders()) == wantedHolders {
			stop()
		}
	})
	one.Run(ctx)
	two.wantHolders("one", "two")
}
