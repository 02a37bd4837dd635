package proxy

import (
	"cmp"
	"io"
	"net/http"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/ingress/route"
)

func TestEntryCountsProgramsAndHomeCountsReplicas(t *testing.T) {
	inBubble(t, func(w *world) {
		w.getMany(2)
		w.home = w.n2
		w.addReplica(w.shop, "a", w.site)
		for _, target := range []string{"shop.test/slow", "shop.test/500", "other.test"} {
			w.get(target)
		}
		program := route.ProgramCounts{App: "shop", Program: "web", Unavailable: 2, DurationSum: 130 * time.Second}
		program.Classes = [5]uint64{1: 1, 4: 3}
		program.Durations = [16]uint64{0: 1, 12: 1, 14: 2}
		want := []route.Counts{
			{
				Programs: []route.ProgramCounts{program},
				Hops:     []route.HopResult{{Node: "n2", IsReached: true}},
				Paths: []route.ProgramPaths{{App: "shop", Program: "web", Failed: route.FailedPaths{
					{Method: "GET", Path: "/", Status: 503, Count: 2},
					{Method: "GET", Path: "/500", Status: 500, Count: 1},
				}}},
				Errors: []route.ErrorCount{
					{App: "shop", Program: "web", Status: 503, Count: 2, Cause: "no replica is serving"},
				},
			},
			{Replicas: []route.ReplicaCounts{
				{App: "shop", Program: "web", Replica: "a", Version: 1, Requests: 2, Failed: 1, Served: 1},
			}},
			{},
		}
		if got := []route.Counts{w.n1.TakeCounts(), w.n2.TakeCounts(), w.n1.TakeCounts()}; !reflect.DeepEqual(got, want) {
			w.Errorf("got %+v\nwant %+v", got, want)
		}
	})
}

func TestClientsCannotMakeAReplicaFail(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		for _, rest := range []string{"Accept: */*", "Content-Length: 100", "Content-Length: 9000000"} {
			c := w.sendHead("POST /hang HTTP/1.1", "Host: shop.test", rest)
			synctest.Wait()
			c.Close()
		}
		for _, rest := range []string{"Transfer-Encoding: chunked\r\n\r\nno chunk", "Connection: Upgrade\r\nUpgrade: é"} {
			check(w, rest, summarize(w.sendHead("POST /hang HTTP/1.1", "Host: shop.test", rest).response()), "400")
		}
		synctest.Wait()
		check(w, "verdict", w.takeVerdict(), verdict{})
		check(w, "open requests", w.n1.OpenRequests()+w.n2.OpenRequests(), 0)
	})
}

func TestAbandonedRequests(t *testing.T) {
	const chunked, lastChunk = "Transfer-Encoding: chunked", "0\r\n\r\n"
	for name, test := range map[string]struct {
		path, header, lateBody string
		patience               time.Duration
		abandoned, leftEarly   uint64
	}{
		"patient":              {header: "Accept: */*", patience: 3 * time.Second, abandoned: 1},
		"impatient":            {header: "Accept: */*", patience: 2900 * time.Millisecond, leftEarly: 1},
		"stream":               {path: "events", header: "Accept: */*", patience: 9 * time.Second},
		"stream without head":  {header: "Accept: text/event-stream", patience: 9 * time.Second},
		"unfinished form":      {header: "Content-Length: 9", lateBody: "x", patience: 9 * time.Second},
		"unfinished upload":    {header: chunked, lateBody: "1\r\nx\r\n", patience: 9 * time.Second},
		"soon after an upload": {header: chunked, lateBody: lastChunk, patience: time.Second, leftEarly: 1},
		"long after an upload": {header: chunked, lateBody: lastChunk, patience: 3 * time.Second, abandoned: 1},
	} {
		t.Run(name, func(t *testing.T) {
			withClock(t, func(w *world) {
				w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
					io.Copy(io.Discard, r.Body)
					w.site(rw, r)
				})
				c := w.sendHead("POST /"+cmp.Or(test.path, "hang")+" HTTP/1.1", "Host: shop.test", test.header)
				go io.Copy(io.Discard, c)
				if test.lateBody != "" {
					time.Sleep(20 * time.Second)
					io.WriteString(c, test.lateBody)
				}
				time.Sleep(test.patience)
				c.Close()
				synctest.Wait()
				var program route.ProgramCounts
				var replica route.ReplicaCounts
				for _, counts := range []route.Counts{w.n1.TakeCounts(), w.n2.TakeCounts()} {
					for _, p := range counts.Programs {
						program.Add(p)
					}
					for _, r := range counts.Replicas {
						replica.Add(r)
					}
				}
				for _, n := range []uint64{program.Abandoned, program.Classes[4], replica.Abandoned, replica.Failed} {
					check(w, "failures", n, test.abandoned)
				}
				check(w, "clients that left early", replica.LeftEarly, test.leftEarly)
			})
		})
	}
}

func TestBadResponsesCountAsFailed(t *testing.T) {
	for name, test := range map[string]struct{ text, want string }{
		"no HTTP":     {"hello\r\n\r\n", "502"},
		"status 0":    {"HTTP/1.1 000 X\r\n\r\n", "502"},
		"status 999":  {"HTTP/1.1 999 X\r\n\r\n", "999"},
		"unasked 101": {"HTTP/1.1 101 X\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n", "502"},
		"cut body":    {"HTTP/1.1 200 X\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n", io.ErrUnexpectedEOF.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			withSockets(t, func(w *world) {
				w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
					c, _, _ := http.NewResponseController(rw).Hijack()
					io.WriteString(c, test.text)
					c.Close()
				})
				check(w, "answer", w.get("shop.test"), test.want)
				check(w, "verdict", w.takeVerdict(), verdict{requests: 1, failed: 1})
			})
		})
	}
}

func TestOwnErrorHidesItsCause(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		response := must(w.sendHead("GET /drop HTTP/1.1", "Host: shop.test").response())
		check(w, "text", string(must(io.ReadAll(response.Body))), "502 Bad Gateway\n")
		check(w, "header", response.Header.Get(failureHeader), "")
		check(w, "causes for the log", len(w.n1.TakeCounts().Errors), 1)
	})
}
