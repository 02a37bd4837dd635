package proxy

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestUnsentRequestGoesElsewhere(t *testing.T) {
	for _, size := range []int64{5, 3 << 20} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			withSockets(t, func(w *world) {
				w.addReplicaAt(w.shop, "refusing", refusing)
				w.addReplica(w.shop, "stopping", nil)
				w.addReplica(w.shop, "good", w.site)
				w.home.Drain(w.Context(), "stopping")
				check(w, "answer", w.do(w.upload("shop.test", size)), fmt.Sprint(size, " bytes"))
				check(w, "hits", w.takeHits(), "good")
				check(w, "verdict", w.takeVerdict(), verdict{requests: 1})
			})
		})
	}
}

func TestUnreachableReplicaIsTheLastChoice(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplicaAt(w.shop, "silent", w.listen().Addr().String())
		w.addReplica(w.shop, "b", nil)
		for _, step := range []struct{ pause, want time.Duration }{
			{0, 2 * time.Second}, {0, 0}, {4900 * time.Millisecond, 0}, {100 * time.Millisecond, 2 * time.Second},
		} {
			time.Sleep(step.pause)
			w.publish()
			start := time.Now()
			check(w, "answer", w.get("shop.test"), "b")
			check(w, "delay", time.Since(start), step.want)
		}
	})
}

func TestBrokenConnection(t *testing.T) {
	for method, hits := range map[string]string{
		"GET": "a a b b", "HEAD": "a a b b", // The first try at each replica is on a kept connection.
		"POST": "a", "PUT": "a", "OPTIONS": "a",
	} {
		t.Run(method, func(t *testing.T) {
			withSockets(t, func(w *world) {
				for _, name := range []string{"a", "b", "c"} {
					w.addReplica(w.shop, name, w.site)
				}
				w.getMany(3) // The transport would repeat a request on these kept connections.
				w.takeHits()
				r := w.request(method, "shop.test/drop", nil)
				r.Header.Set("Idempotency-Key", "1")
				check(w, "answer", w.do(r), "502")
				check(w, "hits", w.takeHits(), hits)
			})
		})
	}
}

func TestSecondTrySucceedsAndTheFirstCounts(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		check(w, "without another replica", w.get("shop.test/drop"), "502")
		w.addReplica(w.shop, "b", nil)
		check(w, "answers", w.get("shop.test/drop")+w.get("shop.test/drop"), "bb")
		check(w, "verdict", w.takeVerdict(), verdict{requests: 4, failed: 2})
	})
}

func TestLostNode(t *testing.T) {
	inBubble(t, func(w *world) {
		w.home = w.n2
		w.addReplica(w.shop, "far", w.site)
		get, post := w.start(w.request("GET", "shop.test/hang", nil)), w.start(w.upload("shop.test/hang", 1))
		w.home, w.n2.peer.IsLost = w.n1, true
		w.addReplica(w.shop, "near", nil)
		check(w, "GET", <-get, "near")
		check(w, "POST", <-post, "502")
		check(w, "later", w.getMany(2), "near near")
	})
}

func TestSuspectedNodeIsAvoided(t *testing.T) {
	inBubble(t, func(w *world) {
		w.home = w.n2
		w.addReplica(w.shop, "far", w.site)
		get, post := w.start(w.request("GET", "shop.test/hang", nil)), w.start(w.upload("shop.test/slow", 1))
		w.home, w.n2.peer.IsSuspected = w.n1, true
		w.addReplica(w.shop, "near", nil)
		check(w, "GET", <-get, "near")
		check(w, "POST", <-post, "slow")
		check(w, "later", w.getMany(2), "near near")
	})
}

func TestSuspectedNodeServesIfNoOtherCan(t *testing.T) {
	inBubble(t, func(w *world) {
		w.home = w.n2
		w.addReplica(w.shop, "far", w.site)
		get := w.start(w.request("GET", "shop.test/slow", nil))
		w.n2.peer.IsSuspected = true
		w.publish()
		check(w, "open request", <-get, "slow")
		check(w, "later", w.get("shop.test"), "0 bytes")
	})
}

func TestOnlyReplicaIsReachedOverASlowLink(t *testing.T) {
	inBubble(t, func(w *world) {
		w.home = w.n2
		w.addReplica(w.shop, "far", nil)
		w.n1.dialTCP = func(ctx context.Context, network, address string) (net.Conn, error) {
			time.Sleep(2 * connectTimeout)
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			return w.dial(ctx, network, address)
		}
		check(w, "answer", w.get("shop.test"), "far")
	})
}

func TestWaitingForAReplica(t *testing.T) {
	for name, test := range map[string]struct {
		change  func(*world)
		want    string
		seconds float64
	}{
		"starts":     {func(w *world) { w.addReplica(w.shop, "a", w.site) }, "slow", 65},
		"stays away": {func(*world) {}, "503", 60},
		"refuses":    {func(w *world) { w.addReplicaAt(w.shop, "a", refusing) }, "503", 60},
		"is FATAL":   {func(w *world) { w.shop.IsDown = true }, "503", 55},
		"is removed": {func(w *world) { w.programs = nil }, "404", 55},
		"is another app's": {func(w *world) {
			w.shop.App = "other"
			w.addReplica(w.shop, "a", nil)
		}, "404", 55},
	} {
		t.Run(name, func(t *testing.T) {
			withClock(t, func(w *world) {
				start := time.Now()
				answer := w.start(w.request("POST", "shop.test/slow", nil))
				time.Sleep(55 * time.Second)
				test.change(w)
				w.publish()
				check(w, "answer", <-answer, test.want)
				check(w, "seconds", time.Since(start).Seconds(), test.seconds)
			})
		})
	}
}

func TestPeerLearnsOfItsReplicaLate(t *testing.T) {
	inBubble(t, func(w *world) {
		w.home = w.n2
		w.addReplica(w.shop, "a", nil)
		programs := w.programs
		w.programs = nil
		w.publishAt(w.n2, w.n1.peer)
		start := time.Now()
		answer := w.start(w.upload("shop.test", 1))
		w.programs = programs
		w.publishAt(w.n2, w.n1.peer)
		check(w, "answer", <-answer, "a")
		check(w, "delay", time.Since(start), retryInterval)
	})
}

func TestTimeout(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		w.addReplica(w.shop, "b", w.site)
		for _, r := range []*http.Request{w.request("GET", "shop.test/hang", nil), w.upload("shop.test/hang", 3<<20)} {
			start := time.Now()
			answer := w.start(r)
			check(w, "verdict before", w.takeVerdict(), verdict{open: 1})
			check(w, "answer", <-answer, "504")
			check(w, "delay", time.Since(start).Truncate(time.Second), time.Minute)
			check(w, "verdict", w.takeVerdict(), verdict{requests: 1, failed: 1, timeouts: 1})
		}
	})
}

func TestSlowUpload(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		for size, hits := range map[int64]string{1 << 20: "", 1<<20 + 1: "a"} {
			c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", fmt.Sprint("Content-Length: ", size))
			io.CopyN(c, zeros{}, size-1)
			time.Sleep(time.Hour)
			check(w, "hits before the last byte", w.takeHits(), hits)
			io.CopyN(c, zeros{}, 1)
			check(w, "answer", summarize(c.response()), fmt.Sprint(size, " bytes"))
			w.takeHits()
		}
	})
}

func TestNotFoundGoesToTheOtherVersion(t *testing.T) {
	for name, test := range map[string]struct {
		method     string
		other      http.HandlerFunc
		want, hits string
	}{
		"found":   {"GET", nil, "c", "a c"},
		"missing": {"HEAD", http.NotFound, "404", "a c"},
		"broken":  {"GET", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, "404", "a c"},
		"POST":    {"POST", nil, "404", "a"},
	} {
		t.Run(name, func(t *testing.T) {
			withClock(t, func(w *world) {
				w.addReplica(w.shop, "a", http.NotFound)
				w.addReplica(w.shop, "b", nil)
				w.addReplica(w.shop, "c", test.other)
				w.shop.Replicas[2].Version = 2
				w.publish()
				check(w, "answer", w.do(w.request(test.method, "shop.test", nil)), test.want)
				check(w, "hits", w.takeHits(), test.hits)
				synctest.Wait()
				check(w, "open attempts", len(w.n1.balancer.attempts), 0)
			})
		})
	}
}

func TestRequestWaitsForMove(t *testing.T) {
	withClock(t, func(w *world) {
		w.shop.IsMoving = true
		w.publish()
		check(w, "a move without an end", w.get("shop.test"), "503")
		answer := w.start(w.request("POST", "shop.test", strings.NewReader("order")))
		time.Sleep(3 * w.shop.RequestTimeout)
		w.shop.IsMoving = false
		w.publish()
		time.Sleep(w.shop.RequestTimeout / 2)
		w.addReplica(w.shop, "a", nil)
		check(w, "the response", <-answer, "a")
		check(w, "requests at the replica", len(w.hits), 1)
	})
}
