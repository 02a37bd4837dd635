package config

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSocketForLockedPort(t *testing.T) {
	const locked = "port=127.0.0.1:9001\ntokens_only=true\n"
	for _, c := range []struct {
		name, port, url, user string
		want                  bool
	}{
		{"locked", locked, "http://127.0.0.1:9001", "", true},
		{"all addresses", "port=*:9001\ntokens_only=true", "http://127.0.0.2:9001", "", true},
		{"login that the port never had", locked, "http://127.0.0.1:9001", "ann", true},
		{"user", locked + "[user:ann]\npassword=x", "http://127.0.0.1:9001", "ann", false},
		{"token", locked, "http://127.0.0.1:9001", TokenUser, false},
		{"open", "port=127.0.0.1:9001", "http://127.0.0.1:9001", "", false},
		{"cluster", "port=127.0.0.1:9001\n" + securedCluster, "http://127.0.0.1:9001", "", true},
		{"other port", locked, "http://127.0.0.1:9002", "", false},
		{"other address", locked, "http://127.0.0.2:9001", "", false},
		{"other host", "port=*:9001\ntokens_only=true", "http://203.0.113.7:9001", "", false},
	} {
		path := filepath.Join(t.TempDir(), "s.conf")
		text := "[unix_http_server]\nfile=%(here)s/s.sock\n[inet_http_server]\n" + c.port
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		socket, ok := SocketForLockedPort(path, c.url, c.user)
		if ok != c.want || ok && socket.File != filepath.Join(filepath.Dir(path), "s.sock") {
			t.Errorf("%s: got %q, %v; want %v", c.name, socket.File, ok, c.want)
		}
	}
}
