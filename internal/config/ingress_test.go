package config

import (
	"net"
	"net/netip"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestIngressSection(t *testing.T) {
	bare := loadApps(t, 1, "", nil)
	if want := (Ingress{HTTP: ":80", HTTPS: ":443", ACME: DefaultACME}); !reflect.DeepEqual(bare.Ingress, want) {
		t.Errorf("the defaults are %+v", bare.Ingress)
	}
	if uid, gid, err := bare.Ingress.Account(); uid <= 0 || gid <= 0 || err != nil {
		t.Errorf("the default account is %d:%d, %v", uid, gid, err)
	}
	c := loadApps(t, 1, "[ingress]\nhttp=[::1]:8080\nhttps=none\nacme=NONE\naccess_log=access.log\n"+
		"trusted_proxies=::ffff:127.0.0.1, 10.1.2.3/8\n", nil)
	want := Ingress{
		HTTP:           "[::1]:8080",
		TrustedProxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32"), netip.MustParsePrefix("10.0.0.0/8")},
		AccessLog:      filepath.Join(c.Here, "access.log"),
	}
	if !reflect.DeepEqual(c.Ingress, want) {
		t.Errorf("got %+v, want %+v", c.Ingress, want)
	}
	if pending := PendingRestart(bare, c); pending != nil {
		t.Errorf("the section needs a restart: %v", pending)
	}
}

func TestIngressErrors(t *testing.T) {
	for _, line := range []string{
		"http=localhost", "http=*:70000", "https=*:80", "trusted_proxies=proxy.test", "trusted_proxies=10.0.0.0/33",
		"acme=http://ca.test/dir", "acme=staging", "user=root", "user=0", "user=no-such-user",
	} {
		key, _, _ := strings.Cut(line, "=")
		_, err := Load(filepath.Join(folder(t, map[string]string{conf: "[supervisord]\n[ingress]\n" + line}), conf), Flags{}, nil)
		if err == nil || !strings.Contains(err.Error(), ":3: [ingress] "+key+": ") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// FuzzIngressValues checks that the parsers of the section accept only values that the ingress can use.
func FuzzIngressValues(f *testing.F) {
	for _, text := range []string{"none", "*:80", "]:1", "[::1]:443", "10.1.2.3/8, fe80::1%eth0", DefaultACME} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if address, _ := parseIngressAddress(text); address != "" {
			if _, _, err := net.SplitHostPort(address); err != nil {
				t.Errorf("parseIngressAddress(%q): %v", text, err)
			}
		}
		networks, _ := parseTrustedProxies(text)
		for _, network := range networks {
			if !network.Contains(network.Addr().Unmap()) {
				t.Errorf("parseTrustedProxies(%q) has %v, which matches no client", text, network)
			}
		}
		if url, _ := parseACME(text); url != "" && !strings.HasPrefix(strings.ToLower(url), "https://") {
			t.Errorf("parseACME(%q) = %q", text, url)
		}
	})
}
