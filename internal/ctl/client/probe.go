package client

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// IsDaemonAt reports whether a daemon responds at a URL within nodeTimeout. It sends no credentials. A server that
// demands a login or presents an unknown certificate counts as a daemon. A server that returns an ordinary web page
// does not.
func IsDaemonAt(ctx context.Context, url, caCerts string) bool {
	ctx, cancel := transit.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	e := Endpoint{URL: url, CACerts: caCerts, Transport: &Transport{}}
	defer e.Transport.CloseIdleConnections()
	err := e.CallXML(ctx, "supervisor.getVersion", nil)
	if status, ok := errors.AsType[*rpc.StatusError](err); ok {
		return status.Code == http.StatusUnauthorized || status.Code == http.StatusTooManyRequests
	}
	_, isFault := errors.AsType[*rpc.Fault](err)
	_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return err == nil || isFault || isUntrusted
}
