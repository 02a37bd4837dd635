package proxy

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"strings"
	"testing"
	"time"
)

// answerAndClose closes the connection some time after its response, without announcing it, as uWSGI does.
func answerAndClose(rw http.ResponseWriter, r *http.Request) {
	io.Copy(io.Discard, r.Body)
	c, _, _ := http.NewResponseController(rw).Hijack()
	defer c.Close()
	io.WriteString(c, "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")
	go io.Copy(io.Discard, c) // A socket would accept the next request too.
	time.Sleep(500 * time.Millisecond)
}

func TestServerThatClosesKeptConnectionsLosesNoRequest(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", answerAndClose)
		start := time.Now()
		methods := strings.Fields("GET POST PUT DELETE GET GET GET POST GET")
		for _, method := range methods {
			check(w, method, w.do(w.request(method, "shop.test", nil)), "ok")
		}
		check(w, "delay, which only one request has", time.Since(start), 500*time.Millisecond)
		check(w, "hits", len(strings.Fields(w.takeHits())), len(methods))
		check(w, "verdict", w.takeVerdict(), verdict{requests: len(methods)})
	})
}

func TestOnlyRepeatableRequestsShareAConnection(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) { fmt.Fprint(rw, r.Close) })
		check(w, "GET closes its connection", w.get("shop.test"), "false")
		check(w, "POST closes its connection", w.do(w.upload("shop.test", 1)), "true")
	})
}

func TestBegunResponseOnAKeptConnectionIsAFailure(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/half" {
				c, _, _ := http.NewResponseController(rw).Hijack()
				io.WriteString(c, "HTTP/1.1 200 OK\r\n")
				c.Close()
			}
		})
		w.get("shop.test")
		check(w, "answer", w.get("shop.test/half"), "502")
		check(w, "verdict", w.takeVerdict(), verdict{requests: 2, failed: 1})
	})
}

func TestEarlyHintsGoOnlyToHTTP2Clients(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			rw.WriteHeader(http.StatusEarlyHints)
			io.WriteString(rw, "page")
		})
		for _, protocol := range []string{"HTTP/1.0", "HTTP/1.1"} {
			check(w, protocol, summarize(w.sendHead("GET / "+protocol, "Host: shop.test").response()), "page")
		}
		hint := 0
		trace := &httptrace.ClientTrace{Got1xxResponse: func(code int, _ textproto.MIMEHeader) error {
			hint = code
			return nil
		}}
		r := w.request("GET", "shop.test", nil).WithContext(httptrace.WithClientTrace(w.Context(), trace))
		check(w, "HTTP/2", summarize(w.http2Client()(r)), "page")
		check(w, "hint", hint, http.StatusEarlyHints)
	})
}

func TestResponseWithoutContentDeclaresNoLength(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, _ *http.Request) {
			conn, _, err := http.NewResponseController(rw).Hijack() // Go's server would remove the length itself.
			if err != nil {
				w.Error(err)
				return
			}
			defer conn.Close()
			io.WriteString(conn, "HTTP/1.1 204 No Content\r\nContent-Length: 2\r\nConnection: close\r\n\r\n")
		})
		response := must(w.http2Client()(w.request("GET", "shop.test", nil)))
		defer response.Body.Close()
		check(w, "status", response.StatusCode, http.StatusNoContent)
		check(w, "declared length", response.Header.Get("Content-Length"), "")
	})
}

func TestMisleadingHeadersAndTrailersAreRemoved(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
			io.Copy(io.Discard, r.Body)
			for _, name := range []string{forwardedFor, forwardedHost, forwardedProto, "Connection"} {
				delete(r.Header, name)
			}
			fmt.Fprint(rw, r.Header, r.Trailer)
		})
		c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", "Transfer-Encoding: chunked", "Trailer: SCRIPT_NAME",
			"SCRIPT_NAME: x", "path_info: x", "Remote_User: x", "PROXY: x", "X.Forwarded.For: x", "X_Forwarded~Host: x",
			"X-Forwarded-User: x", "X.Real_IP: x", "Content_Length: 1", "Transfer_Encoding: x", "Supvisors_Hop_Replica: x",
			"Remote-User: ann", "Script-Name: a", "Api_key: b")
		time.Sleep(maxUndeclaredWait) // The body flows, so it could have trailers.
		io.WriteString(c, "1\r\nx\r\n0\r\nSCRIPT_NAME: x\r\nX-Forwarded-For: x\r\n\r\n")
		check(w, "headers and trailers", summarize(c.response()),
			"map[Api_key:[b] Remote-User:[ann] Script-Name:[a]] map[]")
	})
}

func TestWebSocketPassesMessagesOfAllSizes(t *testing.T) {
	withSockets(t, func(w *world) {
		w.addReplica(w.shop, "a", w.site)
		c := w.openWebSocket()
		for _, size := range []int{1, quietBufferSize, 1 << 20, 3} {
			sent, got := make([]byte, size), make([]byte, size)
			rand.Read(sent)
			go c.Write(sent)
			must(io.ReadFull(c.reader, got))
			check(w, fmt.Sprint("the echo of ", size, " bytes is equal"), bytes.Equal(got, sent), true)
		}
	})
}
