package proxy

import (
	"cmp"
	"io"
	"net/http"
	"reflect"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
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
			}, VersionPaths: []route.VersionPaths{{App: "shop", Program: "web", Version: 1, Failed: route.FailedPaths{
				{Method: "GET", Path: "/500", Status: 500, Count: 1},
			}}}},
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

func TestWaitForReplicaCountsAgainstNoVersion(t *testing.T) {
	for _, test := range []struct {
		forReplica, atReplica time.Duration
		want                  uint64
	}{
		{forReplica: 2 * time.Second},
		{forReplica: 3 * time.Second, want: 1},
		{forReplica: 2 * time.Second, atReplica: time.Second, want: 1},
	} {
		inBubble(t, func(w *world) {
			c := w.sendHead("GET /hang HTTP/1.1", "Host: shop.test")
			time.Sleep(test.forReplica)
			w.publish()
			if test.atReplica > 0 {
				w.addReplica(w.shop, "a", w.site)
				time.Sleep(test.atReplica)
			}
			c.Close()
			synctest.Wait()
			counts := w.n1.TakeCounts()
			check(w, "abandoned", append(counts.Programs, route.ProgramCounts{})[0].Abandoned, test.want)
			check(w, "failures of the replica", append(counts.Replicas, route.ReplicaCounts{})[0].Failed, 0)
		})
	}
}

func TestStopCountsAgainstNoVersion(t *testing.T) {
	// A visitor whose response has not begun gets 502.
	for path, failed := range map[string]uint64{"/begun": 0, "/unanswered": 1} {
		withClock(t, func(w *world) {
			w.addReplica(w.shop, "a", func(rw http.ResponseWriter, _ *http.Request) {
				if path == "/begun" {
					http.NewResponseController(rw).Flush()
				}
				time.Sleep(time.Second)
				panic(http.ErrAbortHandler)
			})
			answer := w.start(w.request("GET", "shop.test"+path, nil))
			w.shop.Replicas = nil
			w.publish()
			<-answer
			synctest.Wait()
			entry := w.n1.TakeCounts()
			check(w, "failures of the program", entry.Programs[0].Classes[4], failed)
			for _, c := range append(entry.Replicas, w.n2.TakeCounts().Replicas...) {
				check(w, "failures of the replica", c.Failed, 0)
			}
		})
	}
}

func TestRegressedRequestsHaveSucceededBefore(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			rw.WriteHeader(must(strconv.Atoi(r.URL.RawQuery)))
		})
		for _, step := range []struct {
			method, target string
			want           uint64
		}{
			{method: "GET", target: "/cart?200"},
			{method: "GET", target: "/admin?404"},
			{method: "GET", target: "/admin?500"},
			{method: "POST", target: "/cart?500"},
			{method: "GET", target: "/cart?500", want: 1},
		} {
			w.publish()
			<-w.start(w.request(step.method, "shop.test"+step.target, nil))
			check(w, step.method+" "+step.target, w.n1.TakeCounts().Programs[0].Regressed, step.want)
		}
	})
}

func TestSuccessSetIsBounded(t *testing.T) {
	s, r := newSuccessSet(), must(http.NewRequest("GET", "/", nil))
	for i := range 5 * rememberedSuccesses {
		r.URL.Path = strconv.Itoa(i)
		s.add(r)
	}
	check(t, "entries", len(s.current)+len(s.previous), 2*rememberedSuccesses)
}
