package proxy

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func describeBody(length int64, body []byte) string {
	return fmt.Sprintf("length %d, sum %x", length, sha256.Sum256(body))
}

func answerWithBody(rw http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	io.WriteString(rw, describeBody(r.ContentLength, body))
}

// undeclared returns a POST with a body of unknown length.
func (w *world) undeclared(body []byte) *http.Request {
	return w.request("POST", "shop.test", io.MultiReader(bytes.NewReader(body)))
}

// http2Client returns a client that reaches n1 over HTTP/2, whatever the host of a request.
func (w *world) http2Client() func(*http.Request) (*http.Response, error) {
	server := httptest.NewUnstartedServer(w.n1)
	server.EnableHTTP2 = true
	server.StartTLS()
	w.Cleanup(server.Close)
	return func(r *http.Request) (*http.Response, error) {
		r.URL.Scheme, r.URL.Host = "https", server.Listener.Addr().String()
		return server.Client().Do(r)
	}
}

func TestSmallBodyGetsALength(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplica(w.shop, "a", answerWithBody)
		for size, length := range map[int]int64{
			0: 0, 12: 12, firstUndeclaredBuffer: firstUndeclaredBuffer, 1 << 20: 1 << 20, 1<<20 + 1: -1, 2 << 20: -1,
		} {
			body := make([]byte, size)
			rand.Read(body)
			check(w, fmt.Sprint(size, " bytes"), w.do(w.undeclared(body)), describeBody(length, body))
		}
		synctest.Wait()
		check(w, "used quota", w.n1.bodyQuota.total, 0)
	})
}

func TestSlowBodyWithoutALengthFlows(t *testing.T) {
	for name, test := range map[string]struct {
		chunks         int
		pause, arrival time.Duration
		length         int64
	}{
		"short pauses": {chunks: 3, pause: 900 * time.Millisecond, arrival: 2700 * time.Millisecond, length: 3},
		"long pauses":  {chunks: 3, pause: time.Minute, arrival: time.Second, length: -1},
		"trickle":      {chunks: 20, pause: 700 * time.Millisecond, arrival: 3 * time.Second, length: -1},
	} {
		t.Run(name, func(t *testing.T) {
			withClock(t, func(w *world) {
				start := time.Now()
				w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
					check(w, "arrival", time.Since(start), test.arrival)
					answerWithBody(rw, r)
				})
				c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", "Transfer-Encoding: chunked")
				body := []byte("abcdefghijklmnopqrst")[:test.chunks]
				for _, b := range body {
					fmt.Fprintf(c, "1\r\n%c\r\n", b)
					time.Sleep(test.pause)
				}
				io.WriteString(c, "0\r\n\r\n")
				check(w, "answer", summarize(c.response()), describeBody(test.length, body))
			})
		})
	}
}

func TestBegunBodyGoesToTheReplicaThatTakesIt(t *testing.T) {
	withClock(t, func(w *world) {
		w.addReplicaAt(w.shop, "refusing", refusing)
		w.addReplica(w.shop, "good", answerWithBody)
		body := bytes.Repeat([]byte("order"), 300_000)
		check(w, "answer", w.do(w.undeclared(body)), describeBody(-1, body))
	})
}

func TestBodiesWithoutALengthShareTheQuota(t *testing.T) {
	inBubble(t, func(w *world) {
		w.addReplica(w.shop, "a", answerWithBody)
		c := w.sendHead("POST / HTTP/1.1", "Host: shop.test", "Transfer-Encoding: chunked")
		fmt.Fprintf(c, "%x\r\n%s\r\n", 500_000, strings.Repeat("x", 500_000))
		synctest.Wait()
		check(w, "the quota is used while the body is read", w.n1.bodyQuota.total >= 500_000, true)
		time.Sleep(2 * maxUndeclaredPause)
		io.WriteString(c, "1\r\nx\r\n")
		synctest.Wait()
		check(w, "used quota while the body flows", w.n1.bodyQuota.total, 0)

		w.n1.bodyQuota.acquire("shop", maxBufferedBytes, 1)
		form, file := make([]byte, 10_000), make([]byte, 100_000)
		check(w, "a form without quota", w.do(w.undeclared(form)), describeBody(10_000, form))
		check(w, "a file without quota", w.do(w.undeclared(file)), describeBody(-1, file))
	})
}
