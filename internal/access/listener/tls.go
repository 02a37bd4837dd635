package listener

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
)

// TLSFiles names the PEM files of [inet_http_server]: certfile, keyfile and ca_certs.
type TLSFiles struct {
	Cert, Key string
	// CA is optional. It names the CA certificates that verify the certificates of nodes and clients.
	CA string
}

// Enabled reports whether a certificate or a key is configured, so that the port must serve TLS.
func (f TLSFiles) Enabled() bool { return f.Cert != "" || f.Key != "" }

// Server returns the TLS configuration for the port. If a CA is set, a client certificate is verified but
// optional, because browsers have none. The handlers for requests from other nodes require the certificate
// themselves.
func (f TLSFiles) Server() (*tls.Config, error) {
	cert, pool, err := f.load()
	if err != nil {
		return nil, err
	}
	c := &tls.Config{
		Certificates: []tls.Certificate{cert},
		MinVersion:   tls.VersionTLS12,
		// Without HTTP/2, a browser makes at most six concurrent requests, and long-lived streams use some of
		// them.
		NextProtos: []string{"h2", "http/1.1"},
	}
	if pool != nil {
		c.ClientCAs = pool
		c.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return c, nil
}

// Client returns the TLS configuration for connections to other nodes. The node presents its certificate, and
// verifies the peer's certificate against the CA, or against the system's roots if no CA is set.
func (f TLSFiles) Client() (*tls.Config, error) {
	cert, pool, err := f.load()
	if err != nil {
		return nil, err
	}
	return &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: pool, MinVersion: tls.VersionTLS12}, nil
}

func (f TLSFiles) load() (tls.Certificate, *x509.CertPool, error) {
	if f.Cert == "" || f.Key == "" {
		return tls.Certificate{}, nil, errors.New("certfile and keyfile must be given together")
	}
	cert, err := tls.LoadX509KeyPair(f.Cert, f.Key)
	if err != nil {
		return cert, nil, fmt.Errorf("cannot load certificate %s with key %s: %w", f.Cert, f.Key, err)
	}
	if f.CA == "" {
		return cert, nil, nil
	}
	pem, err := os.ReadFile(f.CA)
	if err != nil {
		return cert, nil, fmt.Errorf("load ca_certs: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return cert, nil, fmt.Errorf("load ca_certs: %s holds no certificate", f.CA)
	}
	return cert, pool, nil
}
