package lint

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"path/filepath"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// endsSoon is how long before its end a certificate is worth a warning.
const endsSoon = 14 * 24 * time.Hour

// checkCertificates looks at the certificates of the ports with TLS.
func checkCertificates(_ context.Context, s *source) {
	for _, e := range s.servers() {
		if e.path == "" && e.isSecure() {
			e.certificate()
		}
	}
}

// certificate checks whether a certificate can be used: by the daemon, and between nodes.
func (s *section) certificate() bool {
	certFile, certPEM := s.content("certfile")
	keyFile, keyPEM := s.content("keyfile")
	if certPEM == nil || keyPEM == nil {
		key, file := "certfile", certFile
		if certPEM != nil {
			key = "keyfile"
			file = keyFile
		}
		if file == "" || !s.lacks(file) {
			return false // loading the configuration reports it, or the file may exist
		}
		return s.fail(key,
			"%s is not on this machine, and the daemon does not start without it: create it, or correct the path", file)
	}
	cert, err := leaf(certPEM)
	if err != nil {
		return s.fail("certfile",
			"the daemon does not start, as %s has no certificate in PEM form: write the file that begins with BEGIN CERTIFICATE", certFile)
	}
	if _, err := tls.X509KeyPair(certPEM, keyPEM); err != nil {
		return s.fail("keyfile",
			"the daemon does not start, as %s is not the key of %s: write the key with which the certificate was made",
			keyFile, certFile)
	}
	switch left := time.Until(cert.NotAfter); {
	case left <= 0:
		return s.warn("certfile", "the certificate expired on %s: renew it", cert.NotAfter.Format(time.DateOnly))
	case left < endsSoon && left < cert.NotAfter.Sub(cert.NotBefore)/4: // some hold for a day, and are renewed each night
		return s.warn("certfile", "the certificate expires on %s: renew it", cert.NotAfter.Format(time.DateOnly))
	}
	if _, authority := s.content("ca_certs"); authority == nil || !s.doc.Has(clusterSection) {
		return false // no node shows it to another one
	}
	if len(cert.ExtKeyUsage)+len(cert.UnknownExtKeyUsage) == 0 ||
		slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny) {
		return false
	}
	lacks := func(usage x509.ExtKeyUsage) bool { return !slices.Contains(cert.ExtKeyUsage, usage) }
	const refused = "the other nodes refuse the certificate, as its extended key usage lacks %s: make it with serverAuth and clientAuth"
	switch {
	case lacks(x509.ExtKeyUsageClientAuth):
		return s.warn("certfile", refused, "clientAuth")
	case lacks(x509.ExtKeyUsageServerAuth):
		return s.warn("certfile", refused, "serverAuth")
	}
	return false
}

// content returns the path that an option names, from the directory of the configuration, and what is in the file.
func (s *section) content(key string) (file string, data []byte) {
	v, ok := s.option(key)
	if !ok || v.Text == "" {
		return "", nil
	}
	file = ini.ExpandUser(v.Text)
	if !filepath.IsAbs(file) {
		file = filepath.Join(s.here, file)
	}
	return file, s.read(file, maxFile)
}

// leaf returns the first certificate of a file.
func leaf(text []byte) (*x509.Certificate, error) {
	for {
		block, rest := pem.Decode(text)
		if block == nil {
			return x509.ParseCertificate(nil)
		}
		if block.Type == "CERTIFICATE" {
			return x509.ParseCertificate(block.Bytes)
		}
		text = rest
	}
}
