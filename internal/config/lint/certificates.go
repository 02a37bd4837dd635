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

// expiryWarningPeriod is how long before a certificate expires the check starts to warn.
const expiryWarningPeriod = 14 * 24 * time.Hour

// checkCertificates checks the certificate of each TCP server that uses TLS.
func checkCertificates(_ context.Context, s *source) {
	for _, e := range s.servers() {
		if e.path == "" && e.isSecure() {
			e.checkCertificate()
		}
	}
}

// checkCertificate checks that the daemon can load the certificate, and that other cluster nodes will accept
// it.
func (s *section) checkCertificate() bool {
	certFile, certPEM := s.readOptionFile("certfile")
	keyFile, keyPEM := s.readOptionFile("keyfile")
	if certPEM == nil || keyPEM == nil {
		key, file := "certfile", certFile
		if certPEM != nil {
			key = "keyfile"
			file = keyFile
		}
		if file == "" || !s.isMissing(file) {
			return false // loading the configuration reports it, or the file may exist
		}
		return s.fail(key,
			"%s is not on this machine, and the daemon does not start without it: create it, or correct the path", file)
	}
	cert, err := parseLeaf(certPEM)
	if err != nil {
		return s.fail("certfile",
			"the daemon cannot start, because %s has no certificate in PEM form: "+
				"specify the file that begins with BEGIN CERTIFICATE", certFile)
	}
	if _, err := tls.X509KeyPair(certPEM, keyPEM); err != nil {
		return s.fail("keyfile",
			"the daemon cannot start, because %s is not the key of %s: "+
				"specify the key with which the certificate was made",
			keyFile, certFile)
	}
	switch left := time.Until(cert.NotAfter); {
	case left <= 0:
		return s.warn("certfile", "the certificate expired on %s: renew it", cert.NotAfter.Format(time.DateOnly))
	// Short-lived certificates may be renewed every night, so only warn in the last quarter of the validity
	// period.
	case left < expiryWarningPeriod && left < cert.NotAfter.Sub(cert.NotBefore)/4:
		return s.warn("certfile", "the certificate expires on %s: renew it", cert.NotAfter.Format(time.DateOnly))
	}
	if _, authority := s.readOptionFile("ca_certs"); authority == nil || !s.doc.Has(clusterSection) {
		return false // The certificate is not used to authenticate to other nodes.
	}
	if len(cert.ExtKeyUsage)+len(cert.UnknownExtKeyUsage) == 0 ||
		slices.Contains(cert.ExtKeyUsage, x509.ExtKeyUsageAny) {
		return false
	}
	lacks := func(usage x509.ExtKeyUsage) bool { return !slices.Contains(cert.ExtKeyUsage, usage) }
	const refused = "the other nodes refuse the certificate, as its extended key usage lacks %s: " +
		"make it with serverAuth and clientAuth"
	switch {
	case lacks(x509.ExtKeyUsageClientAuth):
		return s.warn("certfile", refused, "clientAuth")
	case lacks(x509.ExtKeyUsageServerAuth):
		return s.warn("certfile", refused, "serverAuth")
	}
	return false
}

// readOptionFile returns the path in an option, resolved against the configuration directory, and the contents
// of that file.
func (s *section) readOptionFile(key string) (file string, data []byte) {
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

// parseLeaf returns the first certificate in PEM data.
func parseLeaf(text []byte) (*x509.Certificate, error) {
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
