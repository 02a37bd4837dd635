package e2e

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestExpiringCertfile checks that doctor reports the certificate that the port serves, whatever its file has now.
func TestExpiringCertfile(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	write := func(file, kind string, der []byte, err error) {
		if err != nil {
			t.Fatal(err)
		}
		h.Write(file, string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	issue := func(days int) {
		template := &x509.Certificate{NotBefore: time.Now().AddDate(0, 0, days-90), NotAfter: time.Now().AddDate(0, 0, days)}
		der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
		write("port.crt", "CERTIFICATE", der, err)
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	write("port.key", "PRIVATE KEY", der, err)
	issue(3)
	const section = "[inet_http_server]\n"
	h.Write("conf", strings.Replace(basics, section, section+"certfile=@DIR@/port.crt\nkeyfile=@DIR@/port.key\n", 1))
	d := h.Start()
	lists := func(want int) bool {
		var problems []struct {
			Check string `xmlrpc:"check"`
		}
		err := d.Call(&problems, "ops.doctor")
		got := 0
		for _, p := range problems {
			if p.Check == "expiry" {
				got++
			}
		}
		return err == nil && got == want
	}
	issue(90)
	d.Until("doctor reports the loaded certificate", func() bool { return lists(1) })
	d.MustCall(nil, "ops.upgrade", "")
	d.Until("the upgrade has loaded the renewed certificate", func() bool { return lists(0) })
	d.Stop()
}
