package node

import (
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// release07Peer responds to a list with one order as release 0.7 does if it refuses the order with a text.
type release07Peer struct {
	text    string
	keyring *gossip.Keyring
}

func (p release07Peer) RoundTrip(r *http.Request) (*http.Response, error) {
	respond := func(w http.ResponseWriter, r *http.Request) {
		var result any = p.text
		if r.URL.Query().Has("typed") {
			result = map[string]string{"text": p.text, "kind": "other"}
		}
		_ = json.NewEncoder(w).Encode(result) // A recorder does not fail.
	}
	recorder := httptest.NewRecorder()
	received := httptest.NewRequest(r.Method, r.URL.RequestURI(), r.Body)
	received.Header = r.Header
	p.keyring.RequireSignature(http.HandlerFunc(respond), slog.New(slog.DiscardHandler)).ServeHTTP(recorder, received)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

func TestRefusedStopOfRelease07GetsItsKind(t *testing.T) {
	const peer = "n2:9001"
	n := &Node{cfg: Config{Gossip: gossip.Config{Keyring: gossip.NewKeyring("secret", "n1:9001")}}}
	for text, want := range map[string]refusalKind{
		"stop shop:web: not running":   refusedNotRunning,
		"the request arrived too late": refusedOther,
	} {
		n.client = &http.Client{Transport: release07Peer{text: text, keyring: gossip.NewKeyring("secret", peer)}}
		err := n.deliverOrder(t.Context(), cluster.Order{To: peer, Action: cluster.StopProcess})
		if err != (refusal{Text: text, Kind: want}) {
			t.Errorf("got %#v, want a refusal of the kind %s", err, want)
		}
	}
}

// TestSingleOrderOfRelease07 also checks that both forms of an order are refused for the same reason.
func TestSingleOrderOfRelease07(t *testing.T) {
	members := newCluster(t, 2, sameSecret)
	runAll(t, members)
	n1, n2 := members[0], members[1]
	await(t, "operation", n1, inOperation)
	await(t, "operation", n2, inOperation)
	o := cluster.Order{From: n1.cfg.Core.Self, To: n2.cfg.Core.Self, Action: cluster.ReadRules}
	if err := n1.deliverOrder(t.Context(), o); !errors.As(err, new(refusal)) || !strings.Contains(err.Error(), "term") {
		t.Errorf("a list with an order of an earlier term: got %v, want a refusal", err)
	}
	for term, want := range map[uint64]int{0: http.StatusConflict, n2.View().Self.Modes.Term: http.StatusNoContent} {
		o.Term = term
		body, err := json.Marshal(o)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := n1.sendSigned(t.Context(), n1.client, http.MethodPost, o.To, "/cluster/orders", body)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("term %d: got the status %d, want %d", term, resp.StatusCode, want)
		}
	}
}
