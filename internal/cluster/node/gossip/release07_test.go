package gossip

import (
	"encoding/json"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

func TestMetaAsksRelease07ForListsOfOrders(t *testing.T) {
	got, err := Meta{Version: "1", HTTPPort: 9001, Epoch: "A"}.encode()
	if err != nil {
		t.Fatal(err)
	}
	var sent struct {
		Orders int `json:"o"`
	}
	if err := json.Unmarshal(got, &sent); err != nil || sent.Orders != 2 {
		t.Errorf("got %s and the error %v, want the member o with the value 2", got, err)
	}
}

func TestStreamIsTimedAndCompactForRelease07(t *testing.T) {
	var server http.Handler
	var isCompact bool
	var heartbeat string
	keyring := NewKeyring("secret", testName(1))
	handler := func(w http.ResponseWriter, r *http.Request) {
		keyring.RequireSignature(server, discard()).ServeHTTP(w, r)
		isCompact, heartbeat = r.URL.Query().Has("compact"), w.Header().Get("X-Supvisors-Heartbeat")
	}
	streamBubble(t, handler, func(t *testing.T, s *streamTest) {
		server = newLogServer(s.node.log, keyring, func(string) bool { return true }, discard())
		followWithTimeout(s, testTimeout)
		synctest.Wait()
	})
	if !isCompact || heartbeat == "" {
		t.Errorf("the request has ?compact: %t, and the response confirms the heartbeat %q; want both", isCompact, heartbeat)
	}
}

// Without any verdict, the host that started later yields for as long as gossip reports the other one.
func TestCloneAmongRelease07(t *testing.T) {
	bubble(t, 2, func(t *testing.T, c *testCluster) {
		withClone(c, cloneHost)
		c.wrap = func(h http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				query := r.URL.Query()
				query.Del(ownerParam)
				query.Del("run")
				r.URL.RawQuery = query.Encode()
				h.ServeHTTP(w, r)
			})
		}
		meet(c)
		c.start(cloneHost, "B")
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken)
		c.expectName(1)
		c.kill(1)
		c.tick(time.Minute)
		c.expectName(cloneHost, cloneIsTaken, "free")
		c.expectFollowed(2, 1, "B")
	})
}
