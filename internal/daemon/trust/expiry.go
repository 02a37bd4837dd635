package trust

import "crypto/x509"

// Certificates returns the certificate that expires first in each file, by file name. It skips the files that cannot
// be read, which [Store.Verify] reports.
func (s *Store) Certificates() map[string]*x509.Certificate {
	first := map[string]*x509.Certificate{}
	names, _ := s.Names()
	for _, name := range names {
		keys, _ := s.readKeys(name)
		for _, k := range keys {
			if k.certificate != nil && (first[name] == nil || k.certificate.NotAfter.Before(first[name].NotAfter)) {
				first[name] = k.certificate
			}
		}
	}
	return first
}
