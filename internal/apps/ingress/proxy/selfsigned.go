package proxy

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Two kinds of clients need a TLS handshake when no certificate matches. Load balancers check the health address
// without SNI, and a certificate authority follows a load balancer's redirect to HTTPS before the name has a
// certificate. Neither client verifies the certificate, so the ingress presents a self-signed one. Requests on such a
// connection never reach an app, even after the name has got its certificate.

// selfSignedKey is the context key of an *atomic.Bool that is true if the connection has the self-signed certificate.
type selfSignedKey struct{}

// ConnContext must be the ConnContext of the http.Server behind [Proxy.TLSConfig].
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	if _, isSecure := conn.(*tls.Conn); !isSecure {
		return ctx
	}
	return context.WithValue(ctx, selfSignedKey{}, new(atomic.Bool))
}

func isSelfSigned(r *http.Request) bool {
	mark, ok := r.Context().Value(selfSignedKey{}).(*atomic.Bool)
	return ok && mark.Load()
}

// selfSignedFor returns the configuration of a handshake that gets the self-signed certificate, and otherwise nil.
func (p *Proxy) selfSignedFor(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	c, name := p.credentials.Load(), normalizeName(hello.ServerName)
	mark, ok := hello.Context().Value(selfSignedKey{}).(*atomic.Bool)
	// Some clients send the address that they have dialled as the name.
	isUnnamed := name == "" || net.ParseIP(name) != nil
	site := c.siteOf(hello)
	if !ok || c.byName[site] != nil || !isUnnamed && !c.secureNames[site] {
		return nil, nil
	}
	mark.Store(true)
	return selfSignedConfig()
}

var selfSignedConfig = sync.OnceValues(func() (*tls.Config, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "no certificate for this name"},
		NotBefore: time.Now().AddDate(0, 0, -1),
		NotAfter:  time.Now().AddDate(10, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	config := newServerConfig()
	config.Certificates = []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}
	config.SessionTicketsDisabled = true // A resumed session would lack the mark.
	return config, nil
})
