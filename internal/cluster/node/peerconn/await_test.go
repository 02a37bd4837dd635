package peerconn

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

func TestRequestOutlivesImpatientCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		began := time.Now()
		lifetime := make(chan time.Duration, 1)
		_, err := Await(ctx, func(ctx context.Context) (string, error) {
			<-ctx.Done()
			lifetime <- time.Since(began)
			return "late", nil
		})
		if waited := time.Since(began); !errors.Is(err, context.DeadlineExceeded) || waited != time.Second {
			t.Errorf("Await returned %v after %v, want a timeout after a second", err, waited)
		}
		if got := <-lifetime; got != transit.MinTimeout {
			t.Errorf("the request was canceled after %v, want %v", got, transit.MinTimeout)
		}
	})
}

func TestPatientRequestReusesFirstConnection(t *testing.T) {
	p := newPeer(t)
	name := strings.TrimPrefix(p.url, "https://")
	second := make(chan error, 1)
	startSecond := sync.OnceFunc(func() {
		go func() {
			p.pool.AwaitFirstResponse(t.Context(), name)
			second <- p.send(http.MethodGet, "")
		}()
	})
	p.pool.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		startSecond()
		return new(net.Dialer).DialContext(ctx, network, address)
	}
	p.mustSend(http.MethodGet, "")
	if err := <-second; err != nil || p.opened.Load() != 1 {
		t.Errorf("two requests opened %d connections (%v), want 1", p.opened.Load(), err)
	}
}

func TestPatientRequestWaitsBrieflyForAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		new(Pool).AwaitFirstResponse(t.Context(), "peer:1")
		if got := time.Since(began); got != firstRequestWait {
			t.Errorf("the wait took %v, want %v", got, firstRequestWait)
		}
	})
}
