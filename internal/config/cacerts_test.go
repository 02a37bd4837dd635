package config

import (
	"strings"
	"testing"
)

func TestUnusedCACerts(t *testing.T) {
	const options = "\nport=127.0.0.1:1\ncertfile=c\nkeyfile=k\nca_certs=ca\n"
	for _, header := range []string{"[inet_http_server]", "[rest]"} {
		wrong, warnings := problems(t, daemon+header+options)
		want := "6: " + header + " ca_certs: it does not protect this port"
		if !strings.Contains(strings.Join(warnings, "\n"), want) {
			t.Errorf("got errors %q and warnings %q, want %q", wrong, warnings, want)
		}
	}
}

func TestCACertsOnClusterPort(t *testing.T) {
	const tls = "certfile=c\nkeyfile=k\nca_certs=ca\n"
	wrong, warnings := problems(t, daemon+"[inet_http_server]\nport=127.0.0.1:1\n"+tls+
		"[inet_http_server:other]\nport=127.0.0.1:2\n"+tls+"[rpcinterface:supvisors]\nsynchro_options=TIMEOUT\n")
	if len(wrong) > 0 || len(warnings) != 1 || !strings.Contains(warnings[0], "[inet_http_server:other] ca_certs") {
		t.Errorf("got errors %q and warnings %q, want only a warning about the second port", wrong, warnings)
	}
}
