package server

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// An uploadServer is a frontend in a synctest bubble. Its handler reads the body of /read at once, and that of /wait
// after released is closed.
type uploadServer struct {
	t        *testing.T
	client   *http.Transport
	released chan struct{}
	conns    atomic.Int64
}

func startUploadServer(t *testing.T, l limits) *uploadServer {
	s := &uploadServer{t: t, released: make(chan struct{})}
	f := newFrontend(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/wait" {
			select {
			case <-s.released:
			case <-r.Context().Done():
			}
		}
		if _, err := io.Copy(io.Discard, r.Body); err != nil {
			panic(http.ErrAbortHandler)
		}
	}), l, new(atomic.Bool))

	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		t.Fatal(err)
	}
	secure := &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: private}},
		NextProtos:   []string{"h2"},
	}
	s.client = &http.Transport{
		ForceAttemptHTTP2: true,
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			s.conns.Add(1)
			client, server := net.Pipe()
			f.serveConn(server, secure)
			return client, nil
		},
	}
	t.Cleanup(func() {
		f.server.Close()
		time.Sleep(time.Minute) // The server lingers before it closes some connections.
	})
	s.start("/read", nil)
	return s
}

// start sends a request, and returns when the bubble is idle. The result is "open", "done" or "aborted".
func (s *uploadServer) start(path string, body io.Reader) (result func() string) {
	var state atomic.Value
	state.Store("open")
	go func() {
		r, _ := http.NewRequestWithContext(s.t.Context(), http.MethodPost, "https://x"+path, body)
		response, err := s.client.RoundTrip(r)
		if err != nil {
			state.Store("aborted")
			return
		}
		response.Body.Close()
		state.Store("done")
	}()
	synctest.Wait()
	return func() string {
		synctest.Wait()
		return state.Load().(string)
	}
}

func (s *uploadServer) expect(what string, result func() string, want string) {
	s.t.Helper()
	if got := result(); got != want {
		s.t.Errorf("%s is %s, want %s", what, got, want)
	}
}

func largeBody() io.Reader { return strings.NewReader(strings.Repeat("x", 3*streamWindow)) }

func TestWaitingUploadsStarveNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startUploadServer(t, defaultLimits())
		var waiting []func() string
		for range maxStreams - 1 {
			waiting = append(waiting, s.start("/wait", largeBody()))
		}
		s.expect("the upload that is being read", s.start("/read", largeBody()), "done")
		close(s.released)
		for _, result := range waiting {
			s.expect("an upload that has waited", result, "done")
		}
		if s.conns.Load() != 1 {
			t.Errorf("the client used %d connections", s.conns.Load())
		}
	})
}

func TestWaitingUploadsShareABudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := defaultLimits()
		l.waitingUploads = 2*streamWindow + 100
		s := startUploadServer(t, l)
		body, slowClient := io.Pipe()
		slow := s.start("/read", body)
		first, second := s.start("/wait", largeBody()), s.start("/wait", largeBody())
		small := s.start("/wait", strings.NewReader("form"))
		s.expect("the first upload within the budget", first, "open")
		s.expect("an upload that is being read", s.start("/read", largeBody()), "done")
		s.expect("the upload that has waited longest", first, "aborted")
		slowClient.Close()
		close(s.released)
		s.expect("the upload of a slow client", slow, "done")
		s.expect("the second upload", second, "done")
		s.expect("the small upload", small, "done")
	})
}
