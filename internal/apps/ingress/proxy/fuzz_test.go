package proxy

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"io"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// FuzzRewrite checks that a replica reads the same request as the ingress, with one client address.
func FuzzRewrite(f *testing.F) {
	f.Add("GET /a%2Fb|c?x;y=%zz HTTP/1.1\r\nHost: shop.test\r\nX_Forwarded_For: x\r\n\r\n")
	f.Add("GET //a|%2F%25 HTTP/1.1\r\nHost: SHOP.test.:1\r\nX-Forwarded-For: ,[::1%a]:1, 10.0.0.2\r\n\r\n")
	f.Add("PUT http://shop.test?a HTTP/1.0\r\nX-Forwarded-Proto: x,https\r\n\r\n")
	trusted := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	f.Fuzz(func(t *testing.T, text string) {
		in, err := http.ReadRequest(bufio.NewReader(strings.NewReader(text)))
		if err != nil || !isForwardable(in) || newResource(in.Host, "").name != "shop.test" {
			return
		}
		in.RemoteAddr, in.Body, in.ContentLength = "10.0.0.1:1", nil, 0
		out := in.Clone(t.Context())
		o := originOf(in, trusted)
		o.rewrite(&httputil.ProxyRequest{In: in, Out: out})
		var wire bytes.Buffer
		if err := out.Write(&wire); err != nil {
			t.Fatal(err)
		}
		got := must(http.ReadRequest(bufio.NewReader(&wire)))
		check(t, "resource", newResource(got.Host, got.URL.Path), newResource(in.Host, in.URL.Path))
		check(t, "query", got.URL.RawQuery, in.URL.RawQuery)
		if in.RequestURI[0] == '/' {
			check(t, "slashes", strings.Count(got.RequestURI, "/"), strings.Count(in.RequestURI, "/"))
		}
		must(netip.ParseAddr(strings.Join(got.Header[forwardedFor], ",")))
		check(t, "header with underscores", got.Header.Get("X_Forwarded_For"), "")
	})
}

// FuzzExchange sends any request through a hop, and lets the replica answer with any bytes. Nothing may panic or stay
// open, and a replica that was not reached may not be blamed.
func FuzzExchange(f *testing.F) {
	f.Add("GET /", "Accept: x", "HTTP/1.1 404 X\r\nContent-Length: 5\r\n\r\nab")
	f.Add("GET /", "Connection: Upgrade\r\nUpgrade: x", "HTTP/1.1 101 X\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n")
	f.Add("PUT /", "Trailer: a b\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0", "HTTP/1.1 103 X\r\n\r\nHTTP/1.1 200 X\r\n\r\n")
	f.Fuzz(func(t *testing.T, line, rest, response string) {
		inBubble(t, func(w *world) {
			w.home = w.n2
			w.addReplica(w.shop, "a", func(rw http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				c, _, _ := http.NewResponseController(rw).Hijack()
				io.WriteString(c, response)
				c.Close()
			})
			c := must(w.dial(w.Context(), "tcp", w.n1.address))
			go io.Copy(io.Discard, c)
			io.WriteString(c, line+" HTTP/1.1\r\nHost: shop.test\r\n"+rest+"\r\n\r\n")
			time.Sleep(time.Second)
			c.Close()
			time.Sleep(time.Hour)
			synctest.Wait()
			for _, n := range []*node{w.n1, w.n2} {
				check(w, "open requests", n.OpenRequests(), 0)
				check(w, "open attempts", len(n.balancer.attempts), 0)
				check(w, "used quotas", n.requestQuota.total+n.bodyQuota.total, 0)
			}
			if w.takeHits() == "" {
				check(w, "failures", w.takeVerdict().failed, 0)
				check(w, "errors", len(w.n1.TakeCounts().Errors), 0)
			}
		})
	})
}

// FuzzFrameTracker compares the tracker, which gets a stream in pieces, with a parser that sees all of it.
func FuzzFrameTracker(f *testing.F) {
	f.Add([]byte("\x81\x01a\x82\x7e\x00\x02ab\x82\x7f\x00\x00\x00\x00\x00\x00\x00\x01a"), uint8(2))
	f.Add([]byte(restartFrame), uint8(0))
	f.Fuzz(func(t *testing.T, stream []byte, pieceSize uint8) {
		var tracker frameTracker
		for piece := range slices.Chunk(stream, int(pieceSize)+1) {
			if n, err := tracker.Write(piece); n != len(piece) || err != nil {
				t.Fatalf("Write(%q) = %d, %v", piece, n, err)
			}
		}
		if got, want := tracker.mayClose(), hasOnlyWholeOpenFrames(stream); got != want {
			t.Errorf("mayClose() = %v, want %v", got, want)
		}
	})
}

// hasOnlyWholeOpenFrames reports whether a stream consists of whole frames, none of which is a Close frame.
func hasOnlyWholeOpenFrames(stream []byte) bool {
	for len(stream) >= 2 && stream[0]&0x0f != 8 {
		length, rest := uint64(stream[1]&0x7f), stream[2:]
		switch {
		case length == 126 && len(rest) >= 2:
			length, rest = uint64(binary.BigEndian.Uint16(rest)), rest[2:]
		case length == 127 && len(rest) >= 8:
			length, rest = binary.BigEndian.Uint64(rest), rest[8:]
		}
		if length > uint64(len(rest)) {
			return false
		}
		stream = rest[length:]
	}
	return len(stream) == 0
}
