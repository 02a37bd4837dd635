package lint

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"testing"
	"time"
)

// certificate returns a certificate and its key in PEM form.
func certificate(t *testing.T, until time.Duration, usages ...x509.ExtKeyUsage) (cert, key string) {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(until), ExtKeyUsage: usages}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}))
}

func TestCertificates(t *testing.T) {
	const (
		conf    = "[inet_http_server]\nport=443\ncertfile=cert.pem\nkeyfile=/etc/key.pem\n"
		cluster = conf + "ca_certs=cert.pem\n[rpcinterface:supvisors]\n"
		client  = x509.ExtKeyUsageClientAuth
		server  = x509.ExtKeyUsageServerAuth
	)
	both, bothKey := certificate(t, 1000*time.Hour, client, server)
	old, oldKey := certificate(t, -time.Hour)
	soon, soonKey := certificate(t, 24*time.Hour)
	web, webKey := certificate(t, 1000*time.Hour, server)
	tests := []struct {
		name, conf, cert, key string
		want                  []string
	}{
		{"for both", cluster, both, bothKey, nil},
		{"for servers", cluster, web, webKey,
			[]string{"WARN 3: [inet_http_server] certfile: the other nodes refuse the certificate, as its extended key usage lacks clientAuth: make it"}},
		{"for servers, without a cluster", conf, web, webKey, nil},
		{"expired", conf, old, oldKey, []string{"the certificate expired on "}},
		{"other key", conf, both, webKey,
			[]string{"ERROR 4: [inet_http_server] keyfile: the daemon cannot start, because /etc/key.pem is not the key of /etc/cert.pem"}},
		{"ends soon", conf, soon, soonKey, []string{"WARN 3: [inet_http_server] certfile: the certificate expires on " +
			time.Now().Add(24*time.Hour).Format(time.DateOnly) + ": renew it"}},
		{"no certificate", conf, webKey, webKey,
			[]string{"ERROR 3: [inet_http_server] certfile: the daemon cannot start, because /etc/cert.pem has no certificate"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			wantEach(t, found(t, machine(map[string]string{"/etc/cert.pem": test.cert, "/etc/key.pem": test.key}),
				test.conf), test.want...)
		})
	}
	wantEach(t, found(t, machine(nil), conf),
		"ERROR 3: [inet_http_server] certfile: /etc/cert.pem is not on this machine")
}
