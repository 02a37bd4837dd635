package peerconn

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/transit"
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
