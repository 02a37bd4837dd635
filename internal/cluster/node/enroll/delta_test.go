package enroll

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// A link is the kept connection from one to two in a large cluster.
type link struct {
	one, two        *host
	requests, bytes int
}

func newLink(t *testing.T) *link {
	l := &link{one: founder(t)}
	l.two = l.one.add("two")
	l.one.KeptConns = l
	l.one.mergeShared(l.one.withMembers(l.one.Shared(), 100))
	clear(l.one.present)
	l.sync(t)
	return l
}

func (l *link) RoundTrip(r *http.Request) (*http.Response, error) {
	var request message
	if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
		return nil, err
	}
	data, err := post(r.Context(), l.one.Node.Client(), l.two.address, Path, request)
	if err != nil {
		return nil, err
	}
	l.requests++
	l.bytes += int(r.ContentLength) + len(data)
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(data))}, nil
}

// sync resets the counters, and checks that one exchange gives both nodes the same state.
func (l *link) sync(t *testing.T) {
	t.Helper()
	l.requests, l.bytes = 0, 0
	if !l.one.syncOverKeptConn(t.Context(), "two:1") || l.one.Checksum() != l.two.Checksum() {
		t.Fatal("the nodes do not agree after an exchange")
	}
}

func (h *host) revokeLocally(key string) {
	h.mergeShared(h.Shared().Revoke(key, h.Shared().Nodes[key]))
}

// admitLocally changes the state as a join does, but contacts no peer.
func (h *host) admitLocally(key string) {
	endorsement, err := h.Node.Endorse(key)
	mustSucceed(h.t, err)
	h.mergeShared(certs.Shared{
		Nodes:        map[string]certs.Member{key: {Nick: key, Identifier: key}},
		Endorsements: map[string]certs.Endorsement{key: endorsement},
		JoinTokens:   certs.JoinRecords{"token": {Until: h.Node.ExpiresAt().UnixMilli(), Admitted: []string{key}}},
	})
}

func TestOnlyChangesTravelInLargeCluster(t *testing.T) {
	l := newLink(t)
	whole := l.bytes
	for name, change := range map[string]func(){
		"nothing":          func() {},
		"join here":        func() { l.one.admitLocally("three") },
		"join there":       func() { l.two.admitLocally("four") },
		"revocation here":  func() { l.one.revokeLocally("n0") },
		"revocation there": func() { l.two.revokeLocally("n1") },
		"removal":          func() { l.one.SetRemoved(t.Context(), "n2", true) },
		"new secret":       func() { l.one.mergeShared(l.one.Shared().WithSecrets(certs.NewSecret())) },
	} {
		change()
		l.sync(t)
		if l.requests != 1 || l.bytes > whole/3 {
			t.Errorf("%s: %d requests with %d bytes, and the whole state has %d", name, l.requests, l.bytes, whole)
		}
	}
}

func TestWholeStateFollowsDeltaThatDoesNotSuffice(t *testing.T) {
	for name, disturb := range map[string]func(*link){
		"both have news": func(l *link) { l.two.revokeLocally("n1") },
		"peer restarted": func(l *link) { l.two.history = history{} },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLink(t)
			disturb(l)
			for _, step := range []struct {
				key      string
				requests int
			}{{key: "three", requests: 2}, {key: "four", requests: 1}} {
				l.one.admitLocally(step.key)
				l.sync(t)
				if l.requests != step.requests {
					t.Errorf("the join of %s took %d requests, want %d", step.key, l.requests, step.requests)
				}
			}
		})
	}
}

func TestJoinsAreForwardedToNextRunningMembers(t *testing.T) {
	one := founder(t)
	one.mergeShared(one.withMembers(one.Shared(), 6).With("p", certs.Member{Identifier: "p"}))
	one.present["p"], one.present["n0"] = true, false
	var got []string
	for _, m := range one.successors() {
		got = append(got, m.Identifier)
	}
	if want := []string{"p", "n1", "n2"}; !slices.Equal(got, want) {
		t.Errorf("the successors are %v, want %v", got, want)
	}
}

func TestMessageWithoutKnownStateShowsNoEntry(t *testing.T) {
	one := founder(t)
	for name, msg := range map[string]message{
		"no state":        {},
		"an unknown base": {Delta: &delta{Base: "unknown", Changes: one.Shared()}},
	} {
		if got := one.ownEntryIn(msg); got != (certs.Member{}) {
			t.Errorf("%s: got the entry %+v, want none", name, got)
		}
	}
}

func TestHistoryKeepsTheLastDistinctVersions(t *testing.T) {
	var h history
	first, next := h.record(&certs.Shared{}), new(certs.Shared{}.WithSecrets("next"))
	for range maxVersions {
		h.record(next)
	}
	if h.find(first.checksum) == nil {
		t.Error("repeating one state has displaced the first version, want it kept")
	}
	for range maxVersions {
		next = new(next.WithSecrets("next"))
		h.record(next)
	}
	if got := len(h.versions); got != maxVersions || h.find(first.checksum) != nil {
		t.Errorf("the history has %d versions, want the last %d", got, maxVersions)
	}
}
