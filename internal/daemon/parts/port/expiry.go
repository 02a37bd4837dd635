package port

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
)

// readCredentials describes the files in the options certfile and ca_certs. Call it when the ports open, because they
// keep their certificates even if the files change.
func readCredentials(cfg *config.Config) (list []doctor.Credential) {
	add := func(kind doctor.CredentialKind, file string, cert *x509.Certificate) {
		if !slices.ContainsFunc(list, func(c doctor.Credential) bool { return c.Kind == kind && c.Name == file }) {
			list = append(list, doctor.CertificateCredential(kind, file, cert))
		}
	}
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	servers := slices.Clone(cfg.Inet)
	for _, rest := range cfg.Rest {
		servers = append(servers, rest.Server)
	}
	for _, server := range servers {
		chain := readCertificates(server.CertFile)
		if len(chain) == 0 {
			continue
		}
		add(doctor.PortCertificate, server.CertFile, slices.MinFunc(chain, byExpiry))
		// A bundle may have authorities that nothing uses, so only the issuers of the chain count.
		issuers := slices.DeleteFunc(readCertificates(server.CACerts), func(ca *x509.Certificate) bool {
			return chain[len(chain)-1].CheckSignatureFrom(ca) != nil
		})
		if len(issuers) > 0 {
			add(doctor.PortAuthority, server.CACerts, slices.MaxFunc(issuers, byExpiry))
		}
	}
	return list
}

// readCertificates returns the certificates in a PEM file. The path may be empty.
func readCertificates(path string) (list []*x509.Certificate) {
	data, _ := os.ReadFile(path) // A port whose files cannot be read has already failed to open.
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			list = append(list, cert)
		}
	}
	return list
}
