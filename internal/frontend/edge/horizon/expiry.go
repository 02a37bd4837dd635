package horizon

import (
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/trust"
)

// watchExpiry registers the certificates of the trust store as credentials. It reads the store at each tick, because
// a source of credentials must not block.
func watchExpiry(hooks *base.Hooks, store *trust.Store) {
	var latest atomic.Pointer[[]doctor.Credential]
	read := func() {
		var list []doctor.Credential
		for name, cert := range store.Certificates() {
			list = append(list, doctor.CertificateCredential(doctor.SigningCertificate, name, cert))
		}
		latest.Store(&list)
	}
	read()
	hooks.OnTick(func(bool) { read() })
	hooks.AddCredentials(func() []doctor.Credential { return *latest.Load() })
}
