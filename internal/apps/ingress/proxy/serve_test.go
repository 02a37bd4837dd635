package proxy

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestRouting(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "web", nil)
		w.addReplica(w.addProgram("shop", "api", "shop.test/api, api.test/v1"), "api", nil)
		w.addReplica(w.addProgram("late", "web", "shop.test/late"), "late", nil)
		for target, want := range map[string]string{
			"shop.test": "web", "SHOP.Test.:8080/": "web", "shop.test/apiary": "web", "shop.test/API": "web",
			"shop.test/api/../x": "web", "shop.test/api/%2e%2e/x": "web", "shop.test/late": "web",
			"shop.test/api": "api", "shop.test/api/": "api", "shop.test//x/../api/y": "api", "shop.test/%61pi": "api",
			"api.test/v1?x": "api", "api.test/": "404", "www.shop.test": "404", "127.0.0.1": "404", "[::1]:80": "404",
		} {
			check(w, target, w.get(target), want)
		}
	})
}

func TestReplicasServeTheEntriesOfTheirVersion(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "old", nil)
		w.addReplica(w.shop, "new", nil)
		w.shop.Replicas[1].Entries = must(domain.ParseList("new.test"))
		w.publish()
		check(w, "old entry", w.getMany(2), "old old")
		check(w, "new entry", w.get("new.test")+" "+w.get("new.test"), "new new")
	})
}

func TestTargetArrivesUnchanged(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) { io.WriteString(rw, r.Host+r.RequestURI) })
		for _, target := range []string{"/a%2Fb//c?x=1;y=2&z=%zz", "/a|b%2f{é}", "//a/../b%2F", "/?", "/%41?é"} {
			got := summarize(w.sendHead("GET "+target+" HTTP/1.1", "Host: Shop.test:81").response())
			check(w, "target", got, "Shop.test:81"+target)
		}
	})
}

func TestRequestHeaders(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) { fmt.Fprint(rw, r.Header) })
		c := w.sendHead("GET / HTTP/1.1", "Host: shop.test:81", "Cookie: a", "Forwarded: x", "X-Real-IP: x", "x_real_ip: x",
			"X-Forwarded-For: 192.0.2.1", "X_Forwarded-For: x", "X-Forwarded-Proto: https", "X-Forwarded-Ssl: on",
			replicaHeader+": b", "Connection: Upgrade, X-Forwarded-For", "Upgrade: h2c")
		check(w, "headers", summarize(c.response()),
			"map[Cookie:[a] X-Forwarded-For:[127.0.0.1] X-Forwarded-Host:[shop.test:81] X-Forwarded-Proto:[http]]")
	})
}

func TestOrigin(t *testing.T) {
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	for _, test := range []struct{ remote, chain, proto, want string }{
		{"192.0.2.1:5", "192.0.2.2", "https", "192.0.2.1 http"},
		{"10.0.0.1:5", "", "", "10.0.0.1 http"},
		{"10.0.0.1:5", "192.0.2.3, 192.0.2.2,10.0.0.2", "HTTPS", "192.0.2.2 https"},
		{"10.0.0.1:5", "192.0.2.3\n192.0.2.2:77\n10.0.0.2", "https, http", "192.0.2.2 http"},
		{"10.0.0.1:5", "192.0.2.3, unknown, 10.0.0.2", "ftp", "10.0.0.2 http"},
		{"[::ffff:10.0.0.1]:5", "2001:db8::1%zone", "", "2001:db8::1 http"},
	} {
		header := http.Header{forwardedFor: strings.Split(test.chain, "\n"), forwardedProto: {test.proto}}
		o := originOf(&http.Request{RemoteAddr: test.remote, Header: header}, trusted)
		check(t, test.chain, o.address+" "+o.scheme, test.want)
	}
}

func TestResponsePassesUnchanged(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			rw.Header()["Content-Type"] = nil
			rw.Header().Set("Date", "today")
			rw.Header().Set(failureHeader, string(unavailable))
			io.WriteString(rw, "<html>")
		})
		c := w.sendHead("GET / HTTP/1.1", "Host: shop.test")
		check(w, "headers", fmt.Sprint(must(c.response()).Header), "map[Content-Length:[6] Date:[today]]")
	})
}

func TestOwnAnswers(t *testing.T) {
	w := newWorld(t, false, Config{HasHTTPS: true, TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}})
	w.n1.table.Challenges = []route.Challenge{{Name: "safe.test", Token: "t", Response: "t.key"}}
	w.addReplica(w.shop, "plain", nil)
	w.addReplica(w.addProgram("safe", "web", "safe.test"), "safe", nil)

	redirect := must(w.sendHead("POST /a|%2F?x;y HTTP/1.1", "Host: Safe.test:8080").response())
	check(t, "status", redirect.StatusCode, http.StatusPermanentRedirect)
	check(t, "location", redirect.Header.Get("Location"), "https://safe.test/a|%2F?x;y")
	c := w.sendHead("GET / HTTP/1.1", "Host: safe.test", "X-Forwarded-Proto: https")
	check(t, "behind a proxy", summarize(c.response()), "safe")
	check(t, "CONNECT", summarize(w.sendHead("CONNECT shop.test:80 HTTP/1.1", "Host: shop.test").response()), "400")
	check(t, "challenge", w.get("safe.test"+challengePrefix+"t"), "t.key")
	check(t, "challenge of another name", w.get("shop.test"+challengePrefix+"t"), "plain")
	check(t, "up", w.get("safe.test"+upPath)+w.get("other"+upPath), "200 OK\n200 OK\n")

	w.n1.table.UnservedNames = []string{"private.test"}
	w.publish()
	check(t, "up for an app of other nodes", w.get("Private.test:80"+upPath)+w.get("other"+upPath), "503200 OK\n")

	w.n1.table.UnroutedNames = []string{"new.test"}
	w.publish()
	check(t, "a name without an entry", w.get("new.test")+w.get("other"), "503404")

	w.n1.table.IsDrained = true
	w.publish()
	check(t, "up on a drained node", w.get("other"+upPath), "503")
	check(t, "request on a drained node", w.get("shop.test"), "plain")
}

func TestResponseIsNotBufferedAndHasNoTimeLimit(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			rw.Header().Set("Content-Length", "2")
			io.WriteString(rw, "1")
			http.NewResponseController(rw).Flush()
			time.Sleep(time.Hour)
			io.WriteString(rw, "2")
		})
		start := time.Now()
		response := must(w.client.RoundTrip(w.request("GET", "shop.test", nil)))
		must(response.Body.Read(make([]byte, 1)))
		check(w, "seconds until the first byte", time.Since(start).Round(time.Second), 0)
		check(w, "rest", summarize(response, nil), "2")
	})
}

func TestBodyFlowsOnAfterTheResponseHasBegun(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			control := http.NewResponseController(rw)
			control.EnableFullDuplex()
			control.Flush()
			io.Copy(rw, r.Body)
		})
		c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", "Transfer-Encoding: chunked")
		response := must(c.response())
		io.WriteString(c, "4\r\nlate\r\n0\r\n\r\n")
		check(w, "echo", summarize(response, nil), "late")
	})
}

func TestRejectedUploadGetsTheReplicasResponse(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			c, _, _ := http.NewResponseController(rw).Hijack()
			io.WriteString(c, "HTTP/1.1 413 Too Large\r\nContent-Length: 0\r\n\r\n")
			c.Close()
		})
		for range 10 {
			c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", "Content-Length: 1000000000")
			go io.Copy(c, zeros{})
			check(w, "answer", summarize(c.response()), "413")
			c.Close()
		}
	})
}

func TestExpectContinue(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		for _, size := range []int64{1, maxBufferedBody + 1} {
			c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", "Expect: 100-continue",
				fmt.Sprint("Content-Length: ", size))
			check(w, "first answer", summarize(c.response()), "100")
			io.CopyN(c, zeros{}, size)
			check(w, "second answer", summarize(c.response()), fmt.Sprint(size, " bytes"))
		}
	})
}

func TestAccessLog(t *testing.T) {
	lines := make(chan Access, 2)
	w := newWorld(t, false, Config{LogAccess: func(a Access) { lines <- a }})
	w.home = w.n2
	w.addReplica(w.shop, "abc", nil)
	w.get("shop.test/a%2Fb?token=secret")
	got := <-lines
	check(t, "line", got, Access{
		Time: got.Time, Seconds: got.Seconds, Client: "127.0.0.1", Scheme: "http", Method: "GET", Host: "shop.test",
		Path: "/a%2Fb", Status: 200, Bytes: 3, App: "shop", Program: "web", Replica: "abc", Node: "n2",
	})
	w.get("other.test")
	check(t, "status of the next line", (<-lines).Status, 404)
}
