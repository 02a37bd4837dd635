package client

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// authorityAdvice says how to make supervisorctl trust a cluster.
const authorityAdvice = "--cacert FILE, or ca_certs in [supervisorctl]. " +
	"The authority of a cluster is ca.crt in the state folder of each node"

// authorityError says that the file of --cacert or ca_certs cannot be used.
type authorityError struct{ cause error }

func (e *authorityError) Error() string {
	return "cannot use the authority of --cacert or ca_certs: " + e.cause.Error()
}

// IsHTTPS reports whether a URL has the scheme https.
func IsHTTPS(serverURL string) bool { return strings.HasPrefix(strings.ToLower(serverURL), "https:") }

// tlsConfig returns the TLS settings for the server, or nil for Go's defaults. It reads the CA file only for
// https, so that users who cannot read that file can still use the Unix socket with the same configuration.
func (e Endpoint) tlsConfig() (*tls.Config, error) {
	if e.CACerts == "" || !IsHTTPS(e.URL) {
		return nil, nil
	}
	authorities, err := LoadAuthorities(e.CACerts)
	if err != nil {
		return nil, err
	}
	return &tls.Config{RootCAs: authorities}, nil
}

// LoadAuthorities reads the PEM file that --cacert or ca_certs names.
func LoadAuthorities(path string) (*x509.CertPool, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, &authorityError{cause: err}
	}
	authorities := x509.NewCertPool()
	if !authorities.AppendCertsFromPEM(data) {
		return nil, &authorityError{cause: fmt.Errorf("%s has no certificate in PEM format", path)}
	}
	return authorities, nil
}

// ExplainError returns a message with a remedy for a certificate that is not trusted, a foreign response, and a
// request that the server forbids with a reason. It returns "" for other errors, which keep Supervisor's wording.
func (e Endpoint) ExplainError(err error) string {
	if errors.Is(err, ErrForeignResponse) {
		return err.Error()
	}
	server, parseErr := url.Parse(e.URL)
	if parseErr != nil {
		return ""
	}
	server.User = nil
	if e.Cluster != nil {
		server = &url.URL{Opaque: e.Cluster.Context().LastAddress}
	}
	var (
		authority *authorityError
		unknown   x509.UnknownAuthorityError
		invalid   *tls.CertificateVerificationError
		statusErr *rpc.StatusError
	)
	switch {
	case errors.As(err, &authority):
		return authority.Error()
	case errors.As(err, &unknown) && e.CACerts != "":
		return fmt.Sprintf("the certificate of %s is not signed by an authority in %s. "+
			"Specify the right CA certificate with %s",
			server, e.CACerts, authorityAdvice)
	case errors.As(err, &unknown):
		return fmt.Sprintf("the certificate of %s is signed by an unknown authority. "+
			"Specify the CA certificate with %s", server,
			authorityAdvice)
	case errors.As(err, &invalid):
		return fmt.Sprintf("the certificate of %s is not accepted: %v", server, invalid.Err)
	case errors.As(err, &statusErr) && statusErr.Code == http.StatusRequestEntityTooLarge && statusErr.Message == "":
		return fmt.Sprintf("%s responded with %s. If a proxy is in front of the node, "+
			"raise its limit for the size of a request: client_max_body_size in nginx", server, statusErr.Status)
	case errors.As(err, &statusErr) && statusErr.Code == http.StatusForbidden && statusErr.Message != "":
		text := fmt.Sprintf("%s responded with %s: %s", server, statusErr.Status, statusErr.Message)
		if server.Scheme == "http" {
			text += fmt.Sprintf(". For TLS, write -s https://%s and %s", server.Host, authorityAdvice)
		}
		return text
	}
	return ""
}
