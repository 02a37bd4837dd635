package proxy

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func memoryInUse() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc + stats.StackInuse)
}

// capMemory returns a function that fails the test if the heap and the stacks have grown by more than the cap.
func capMemory(t testing.TB, mebibytes int64) (checkMemory func()) {
	before := memoryInUse()
	return func() {
		t.Helper()
		grown := (memoryInUse() - before) >> 20
		t.Logf("memory has grown by %d MiB", grown)
		if grown > mebibytes {
			t.Errorf("the cap is %d MiB", mebibytes)
		}
	}
}

// flood calls the handler with n requests at once, as for the streams of HTTP/2. It returns how many got 503 without
// waiting. The others stay open until ctx is done.
func (w *world) flood(ctx context.Context, target string, n int) (rejected int64) {
	var count atomic.Int64
	for range n {
		go func() {
			defer func() {
				if v := recover(); v != nil && v != http.ErrAbortHandler {
					panic(v)
				}
			}()
			recorder := httptest.NewRecorder()
			w.n1.ServeHTTP(recorder, w.request("GET", target, nil).WithContext(ctx))
			if recorder.Code == http.StatusServiceUnavailable {
				count.Add(1)
			}
		}()
		synctest.Wait()
	}
	return count.Load()
}

func TestWaitingRequestsAreLimitedForEachProgram(t *testing.T) {
	inBubble(t, func(w *world) {
		blog := w.addProgram("blog", "web", "blog.test")
		checkMemory := capMemory(w, 32)
		ctx, giveUp := context.WithCancel(w.Context())
		check(w, "rejected", w.flood(ctx, "shop.test", 8000), 7000)
		checkMemory()

		answer := w.start(w.request("GET", "blog.test", nil))
		w.addReplica(blog, "blog", nil)
		check(w, "the other app", <-answer, "blog")
		synctest.Wait()
		check(w, "waiting after a new table", w.n1.OpenRequests(), 1000)

		giveUp()
		synctest.Wait()
		check(w, "rejected after the clients gave up", w.flood(w.Context(), "shop.test", 1001), 1)
	})
}

func TestFloodAtAHungReplicaLeavesRoomForOtherApps(t *testing.T) {
	inBubble(t, func(w *world) {
		w.n1 = w.addNode("n1", Config{MaxRequests: 400})
		w.addReplica(w.shop, "hung", w.site)
		w.addReplica(w.addProgram("blog", "web", "blog.test"), "blog", nil)
		checkMemory := capMemory(w, 48)
		check(w, "rejected", w.flood(w.Context(), "shop.test/hang", 3000), 3000-350)
		checkMemory()
		check(w, "the other app", w.get("blog.test"), "blog")
		time.Sleep(2 * time.Minute)
		check(w, "after the timeouts", w.get("shop.test"), "0 bytes")
	})
}

func TestBufferedBodiesAreLimited(t *testing.T) {
	inBubble(t, func(w *world) {
		var conns []rawConn
		buffered := func(host string, uploads int) int {
			before := w.takeVerdict().open
			for range uploads {
				conns = append(conns, w.sendHead("POST / HTTP/1.1", "Host: "+host, fmt.Sprint("Content-Length: ", 1<<20)))
			}
			synctest.Wait()
			return uploads - (w.takeVerdict().open - before)
		}
		w.addReplica(w.shop, "shop", w.site)
		checkMemory := capMemory(w, 100)
		check(w, "bodies of the only app", buffered("shop.test", 150), 64)
		checkMemory()
		for _, c := range conns {
			io.CopyN(c, zeros{}, 1<<20)
			check(w, "answer", summarize(c.response()), "1048576 bytes")
		}
		synctest.Wait()

		w.addReplica(w.addProgram("blog", "web", "blog.test"), "blog", w.site)
		check(w, "bodies of one of two apps", buffered("shop.test", 70), 56)
		check(w, "bodies of the other", buffered("blog.test", 10), 8)
	})
}

func TestLargeBodiesNeedNoMemory(t *testing.T) {
	withSockets(t, func(w *world) {
		const half = 24 << 20
		checkMemory := capMemory(w, 8)
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			io.CopyN(io.Discard, r.Body, half)
			checkMemory()
			rest, _ := io.Copy(io.Discard, r.Body)
			io.CopyN(rw, zeros{}, half+rest)
		})
		response := must(w.client.RoundTrip(w.upload("shop.test", 2*half)))
		defer response.Body.Close()
		io.CopyN(io.Discard, response.Body, half)
		checkMemory()
		check(w, "rest of the response", must(io.Copy(io.Discard, response.Body)), half)
	})
}

func TestIdleConnectionToAReplicaIsKeptForASecond(t *testing.T) {
	withClock(t, func(w *world) {
		idle := make(chan time.Duration)
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			c, _, _ := http.NewResponseController(rw).Hijack()
			io.WriteString(c, "HTTP/1.1 204 No Content\r\n\r\n")
			start := time.Now()
			io.Copy(io.Discard, c)
			idle <- time.Since(start)
		})
		w.get("shop.test")
		check(w, "idle time", <-idle, time.Second)
	})
}
