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
