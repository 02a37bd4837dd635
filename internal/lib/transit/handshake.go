package transit

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
)

// ErrHandshakeStalled means that a request has timed out after the TCP handshake, but before the end of the TLS
// handshake. This suggests an MTU problem: the TCP handshake uses only small packets, and the TLS handshake sends the
// first packets of full size.
var ErrHandshakeStalled = errors.New("it accepts TCP connections, but does not respond to the TLS handshake")

// StalledHandshakeAdvice is the advice for [ErrHandshakeStalled]. The kernel also accepts connections for a daemon
// that hangs, which looks the same from outside.
const StalledHandshakeAdvice = "check whether the daemon there hangs or is overloaded; if not, check the MTU " +
	"between the two hosts, because a faulty VPN can drop large packets"

// Do is like [http.Client.Do], but returns [ErrHandshakeStalled] if the TLS handshake times out.
func Do(client *http.Client, r *http.Request) (*http.Response, error) {
	var isConnected, isReady atomic.Bool
	ctx := httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
		ConnectDone: func(_, _ string, err error) {
			if err == nil {
				isConnected.Store(true)
			}
		},
		GotConn: func(httptrace.GotConnInfo) { isReady.Store(true) },
	})
	resp, err := client.Do(r.WithContext(ctx))
	if isTimeout(err) && isConnected.Load() && !isReady.Load() {
		return nil, ErrHandshakeStalled
	}
	return resp, err
}

func isTimeout(err error) bool {
	netErr, isNetErr := errors.AsType[net.Error](err)
	return errors.Is(err, context.DeadlineExceeded) || isNetErr && netErr.Timeout()
}
