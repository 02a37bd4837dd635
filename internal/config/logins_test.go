package config

import (
	"strings"
	"testing"
)

const securedCluster = "[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory=x\ncluster_identity=true\n"

func TestLoginDefault(t *testing.T) {
	const (
		first  = "[supervisord]\n[inet_http_server]\nport=127.0.0.1:9001\n"
		second = "[inet_http_server:local]\nport=127.0.0.1:9002\n"
		rest   = "[rest]\n"
		open   = "tokens_only=false\n"
	)
	for _, c := range []struct{ name, text, wantOpen string }{
		{"standalone", first + rest, "inet_http_server rest"},
		{"no certificates", first + strings.ReplaceAll(securedCluster, "true", "false"), "inet_http_server"},
		{"certificates", first + second + rest + securedCluster, ""},
		{"first port open", first + open + second + rest + securedCluster, "inet_http_server"},
		{"other ports open", first + second + open + rest + open + securedCluster, "inet_http_server:local rest"},
		{"REST for containers", first + rest + "port=*:5000\n" + securedCluster, ""},
		{"insecure REST", first + rest + "port=*:5000\ninsecure=true\n" + securedCluster, ""},
		{"REST on a socket", first + rest + "port=/tmp/rest.sock\n" + securedCluster, ""},
	} {
		var got []string
		for _, port := range mustLoad(t, c.text).PortsWithoutLogin() {
			got = append(got, port.Section)
		}
		if strings.Join(got, " ") != c.wantOpen {
			t.Errorf("%s: the open ports are %q, want %q", c.name, got, c.wantOpen)
		}
	}

	if _, _, err := loadText(t, first+rest+"port=/tmp/rest.sock\ntokens_only=true\n", Flags{}); err == nil {
		t.Error("a Unix socket accepts tokens_only")
	}
	// The WebSocket of the event interface follows tokens_only, but not username.
	if !mustLoad(t, first+"username=a\npassword=b\n"+securedCluster).Inet[0].TokensOnly {
		t.Error("a username turns the default off")
	}
	if !mustLoad(t, first+rest+"apis=device,agent\n"+securedCluster).Rest[0].TrustLoopback {
		t.Error("the default ends trust_loopback")
	}
}
