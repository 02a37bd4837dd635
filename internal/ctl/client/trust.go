package client

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/access/login"
)

var (
	errRevoked        = errors.New("the node was revoked")
	errOtherAuthority = errors.New("its certificate does not match the fingerprint of the cluster's authority " +
		"(after rotate-authority, an admin creates a new login with token create NAME --login)")
)

// tlsConfig returns settings that verify the certificate of a host, before any request is written. A reverse proxy,
// which the user has named by its URL, needs no certificate from the cluster's authority.
func (c *Cluster) tlsConfig(host string, isReverseProxy bool) *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, // VerifyConnection performs the checks instead.
		VerifyConnection: func(s tls.ConnectionState) error {
			return c.verifyChain(host, isReverseProxy, s.PeerCertificates)
		},
	}
}

func (c *Cluster) verifyChain(host string, isReverseProxy bool, chain []*x509.Certificate) error {
	trust := c.Context().Login.Trust
	leaf, last := chain[0], chain[len(chain)-1]
	var options x509.VerifyOptions
	switch {
	case isRevoked(trust, leaf):
		return errRevoked
	case trust.HasAuthority(login.Fingerprint(last.Raw)):
		// The host name is not checked: this authority signs only nodes, and a tunnel has another name.
		options.Roots = x509.NewCertPool()
		options.Roots.AddCert(last)
	case trust.Authority != "" && !isReverseProxy:
		return errOtherAuthority
	case trust.Certificate == login.Fingerprint(leaf.Raw):
		options.Roots = x509.NewCertPool()
		options.Roots.AddCert(leaf)
	default:
		if path := cmp.Or(c.config.CACerts, c.config.Context.CACerts); path != "" {
			authorities, err := LoadAuthorities(path)
			if err != nil {
				return err
			}
			options.Roots = authorities
		}
		options.DNSName = host
		options.Intermediates = x509.NewCertPool()
		for _, cert := range chain[1:] {
			options.Intermediates.AddCert(cert)
		}
	}
	_, err := leaf.Verify(options)
	if err != nil && isReverseProxy {
		return fmt.Errorf("its certificate is not accepted (%w): check the URL, or log in with --cacert", err)
	}
	if err != nil && options.DNSName != "" {
		return fmt.Errorf("its certificate does not match the saved login (%w): create a new login, "+
			"or log in again with --address or --cacert", err)
	}
	return err
}

func isRevoked(trust login.Trust, leaf *x509.Certificate) bool {
	return slices.Contains(trust.Revoked, login.Fingerprint(leaf.RawSubjectPublicKeyInfo))
}
