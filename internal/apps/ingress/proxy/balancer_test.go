package proxy

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestChoiceOfReplica(t *testing.T) {
	withClock(t, func(w *world) {
		choices := func() string {
			w.takeHits()
			for range 4 {
				<-w.start(w.request("GET", "shop.test", nil))
			}
			return w.takeHits()
		}
		w.addReplica(w.shop, "a", w.site)
		w.openWebSocket()
		w.start(w.request("GET", "shop.test/events", nil))
		w.addReplica(w.shop, "b", w.site)
		check(w, "with streams at a", choices(), "b a b a")

		slow := w.start(w.request("GET", "shop.test/slow", nil))
		w.publish()
		check(w, "with a request at b", choices(), "a a a a")

		w.shop.Replicas[0].IsHealthy = false
		w.publish()
		check(w, "while a is unhealthy", choices(), "b b b b")

		<-slow
		synctest.Wait()
		w.shop.Replicas[1].IsHealthy = false
		w.publish()
		check(w, "while both are unhealthy", choices(), "a b a b")
	})
}

func TestDrainWaitsForRequestsAndThenClosesStreams(t *testing.T) {
	for path, seconds := range map[string]float64{"/slow": 10, "/hang": 30} {
		t.Run(path[1:], func(t *testing.T) {
			withClock(t, func(w *world) {
				w.addReplica(w.shop, "a", w.site)
				socket, events := w.openWebSocket(), w.start(w.request("GET", "shop.test/events", nil))
				w.start(w.request("GET", "shop.test"+path, nil))
				w.shop.Replicas = nil
				w.addReplica(w.shop, "b", w.site)
				otherSocket := w.openWebSocket()
				check(w, "open requests", w.home.OpenRequests(), 1)

				start := time.Now()
				ctx, cancel := context.WithTimeout(w.Context(), 30*time.Second)
				defer cancel()
				var drains sync.WaitGroup
				for range 2 {
					drains.Go(func() { w.home.Drain(ctx, "a") })
				}
				synctest.Wait()
				check(w, "the WebSocket works meanwhile", socket.echoes(), true)
				drains.Wait()
				<-events
				synctest.Wait()
				check(w, "seconds", time.Since(start).Seconds(), seconds)
				check(w, "the WebSocket works afterwards", socket.echoes(), false)
				check(w, "the other replica's WebSocket works", otherSocket.echoes(), true)
				check(w, "failures", w.takeVerdict().failed, 0)

				w.home.Drain(w.Context(), "b")
				check(w, "seconds after a drain with only a stream", time.Since(start).Seconds(), seconds)
			})
		})
	}
}

func TestDrainedReplicaServesAfterItsNextStart(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", nil)
		w.home.Drain(w.Context(), "a")
		w.publish()
		check(w, "with a stale table", w.get("shop.test"), "503")
		w.shop.Replicas[0].PID++
		w.publish()
		check(w, "with another pid", w.get("shop.test"), "a")
	})
}

func TestReplacingReplicasLosesNoRequest(t *testing.T) {
	withSockets(t, func(w *world) {
		var clients sync.WaitGroup
		var isDone atomic.Bool
		for _, size := range []int64{1, 10, 5000, maxBufferedBody + 1} {
			clients.Go(func() {
				for !isDone.Load() {
					check(w, "answer", w.do(w.upload("shop.test", size)), fmt.Sprint(size, " bytes"))
				}
			})
		}
		for pid := range 20 {
			var isStopped atomic.Bool
			name := fmt.Sprint("web_", pid)
			w.addReplica(w.shop, name, func(rw http.ResponseWriter, r *http.Request) {
				w.site(rw, r)
				check(w, "a request has outlasted the drain", isStopped.Load(), false)
			})
			w.getMany(3)
			w.home.Drain(w.Context(), name)
			isStopped.Store(true)
			w.shop.Replicas = nil
		}
		w.addReplica(w.shop, "last", w.site)
		isDone.Store(true)
		clients.Wait()
	})
}
