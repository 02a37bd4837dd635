package secret

import (
	"strings"
	"testing"
)

func TestRedactCredentials(t *testing.T) {
	random := strings.Repeat("aB3-_", 8)
	for _, credential := range []string{"svt_" + random, "svc_eyJ" + random, "svj_eyJ" + random, "svc_" + random + random} {
		for _, redact := range []func(string) string{RedactCredentials, RedactCommand} {
			if got := redact("use '" + credential + "' now"); got != "use '***' now" {
				t.Errorf("got %q", got)
			}
		}
	}
	for _, name := range []string{"svc_payment_gateway_worker_for_europe_01", "svt_av1_encoder_worker_pool_0", "svj_..."} {
		if HasCredential(name) {
			t.Errorf("%s counts as a credential", name)
		}
	}
}
