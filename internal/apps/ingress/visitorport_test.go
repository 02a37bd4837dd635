package ingress

import (
	"net/netip"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestVisitorPort(t *testing.T) {
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}
	for _, tt := range []struct {
		options     config.Ingress
		http, https int
	}{
		{options: config.Ingress{HTTP: ":80", HTTPS: ":443"}},
		{options: config.Ingress{HTTP: ":8080", HTTPS: "[::1]:8443"}, http: 8080, https: 8443},
		{options: config.Ingress{HTTP: ":8080"}, http: 8080},
		{options: config.Ingress{HTTP: ":8080", HTTPS: ":8443", TrustedProxies: proxies}},
	} {
		http, https := visitorPort(&tt.options, domain.Entry{IsPlain: true}), visitorPort(&tt.options, domain.Entry{})
		if http != tt.http || https != tt.https {
			t.Errorf("%+v: got %d and %d, want %d and %d", tt.options, http, https, tt.http, tt.https)
		}
	}
}
