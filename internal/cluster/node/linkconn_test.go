package node

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestConnectEagerly(t *testing.T) {
	const roundTrip = 1500 * time.Millisecond
	for _, dropout := range []time.Duration{0, 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			_, err := connectEagerly(t.Context(), func(ctx context.Context) (net.Conn, error) {
				var response <-chan time.Time
				if time.Since(start) >= dropout {
					response = time.After(roundTrip)
				}
				select {
				case <-response:
					return new(net.TCPConn), nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			})
			if took := time.Since(start); err != nil || took != dropout+roundTrip {
				t.Errorf("dropout of %v: got %v after %v, want a connection one round trip later", dropout, err, took)
			}
		})
	}
}
