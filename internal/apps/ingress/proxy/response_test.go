package proxy

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

func TestBodyDecidesHowResponseCounts(t *testing.T) {
	const (
		length  = "Content-Length: 2\r\n\r\nx"
		chunked = "Transfer-Encoding: chunked\r\n\r\n"
		chunk   = "1\r\nx\r\n"
		html    = "Content-Type: text/html\r\n" + chunked
	)
	type counts = route.ReplicaCounts
	for name, test := range map[string]struct {
		status           int
		first, later     string
		closes, isUnread bool
		failsWith        int
		want             counts
	}{
		"complete":       {first: length, later: "x", want: counts{Served: 1}},
		"status 400":     {status: 400, first: length + "x", want: counts{Doubtful: 1}},
		"too short":      {first: length, closes: true, failsWith: 502, want: counts{Failed: 1}},
		"no last chunk":  {first: chunked + chunk, closes: true, failsWith: 502, want: counts{Failed: 1}},
		"broken error":   {status: 500, first: length, closes: true, failsWith: 500, want: counts{Failed: 1}},
		"hangs":          {first: length, failsWith: 499, want: counts{Failed: 1, Abandoned: 1}},
		"half a page":    {first: html + chunk, failsWith: 499, want: counts{Failed: 1, Abandoned: 1}},
		"long poll":      {first: html, want: counts{Doubtful: 1}},
		"idle stream":    {first: chunked + chunk, want: counts{Doubtful: 1}},
		"streaming page": {first: html + chunk, later: chunk},
		"closed events":  {first: "Content-Type: text/event-stream\r\n" + chunked, closes: true},
		"long download":  {first: "Content-Length: 9\r\n\r\nx", later: "x"},
		"slow reader":    {first: html + "fffff0\r\n", isUnread: true},
	} {
		t.Run(name, func(t *testing.T) {
			withClock(t, func(w *world) {
				w.addReplica(w.shop, "a", func(rw http.ResponseWriter, _ *http.Request) {
					c, _, _ := http.NewResponseController(rw).Hijack()
					defer c.Close()
					fmt.Fprintf(c, "HTTP/1.1 %d X\r\n%s", cmp.Or(test.status, 200), test.first)
					if test.isUnread {
						// The head must be flushed first. A flush that waits for a blocked write would stop the clock.
						time.Sleep(time.Millisecond)
						c.Write(make([]byte, 1<<20))
					}
					time.Sleep(time.Second)
					if test.later != "" {
						io.WriteString(c, test.later)
					}
					if !test.closes {
						<-w.Context().Done()
					}
				})
				c := w.sendHead("GET / HTTP/1.1", "Host: shop.test")
				if test.isUnread {
					io.CopyN(io.Discard, c, 1<<16)
				} else {
					go io.Copy(io.Discard, c)
				}
				time.Sleep(9 * time.Second)
				c.Close()
				time.Sleep(time.Minute)
				entry := w.n1.TakeCounts()
				var got counts
				got.Add(append(entry.Replicas, w.n2.TakeCounts().Replicas...)[0])
				test.want.Requests = 1
				check(w, "replica", got, test.want)
				var classes [5]uint64
				if test.failsWith == 0 {
					classes[cmp.Or(test.status, 200)/100-1] = 1
				} else {
					classes[4] = 1
					check(w, "status of the path", entry.Paths[0].Failed[0].Status, test.failsWith)
				}
				check(w, "classes", entry.Programs[0].Classes, classes)
			})
		})
	}
}

func TestStalledBodyTimesOutButStaysOpen(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, _ *http.Request) {
			rw.Header().Set("Content-Length", "4")
			http.NewResponseController(rw).Flush()
			time.Sleep(time.Hour)
			io.WriteString(rw, "late")
		})
		answer := w.start(w.request("GET", "shop.test", nil))
		time.Sleep(time.Second)
		check(w, "at first", w.takeVerdict(), verdict{requests: 1, open: 1})
		time.Sleep(time.Minute)
		check(w, "after request_timeout", w.takeVerdict(), verdict{failed: 1, timeouts: 1})
		check(w, "answer", <-answer, "late")
		synctest.Wait()
		check(w, "at the end", w.takeVerdict(), verdict{})
	})
}
