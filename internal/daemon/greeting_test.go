package daemon

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestGreeting(t *testing.T) {
	port := []config.InetServer{{Host: "127.0.0.1", Port: 9001}}
	for _, c := range []struct {
		inet  []config.InetServer
		unix  []config.UnixServer
		flags config.Flags
		want  string
	}{
		{port, nil, config.Flags{}, ", http://127.0.0.1:9001. Next: supervisorctl status"},
		{
			[]config.InetServer{{Port: 9001, CertFile: "/c"}},
			nil,
			config.Flags{},
			", https://localhost:9001. Next: supervisorctl status",
		},
		{
			[]config.InetServer{{Host: "::", Port: 9001}},
			nil,
			config.Flags{},
			", http://localhost:9001. Next: supervisorctl status",
		},
		{nil, []config.UnixServer{{File: "/run/s"}}, config.Flags{Configuration: "x.conf"},
			", /run/s. Next: supervisorctl -c x.conf status"},
		{nil, nil, config.Flags{}, ""},
	} {
		cfg := &config.Config{Inet: c.inet, Unix: c.unix}
		cfg.Supervisord.Logfile = "/var/log/s.log"
		if got := greeting(cfg, c.flags, 7); got != "supvisors is running: pid 7, log /var/log/s.log"+c.want {
			t.Errorf("got %s", got)
		}
	}
}

// TestGreet checks that the greeting is printed only to a terminal, and not with silent=true.
func TestGreet(t *testing.T) {
	var script bytes.Buffer
	greet(&script, &config.Config{}, config.Flags{}, 7)
	if script.Len() > 0 {
		t.Errorf("a script reads %s", &script)
	}
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip("this host makes no pseudo terminals:", err)
	}
	defer terminal.Close()
	silent := &config.Config{}
	silent.Supervisord.Silent = true
	greet(terminal, silent, config.Flags{}, 8)
	greet(terminal, &config.Config{}, config.Flags{}, 7)
	shown := make([]byte, 200)
	// The terminal echoes the text that greet wrote to it.
	n, err := terminal.Read(shown)
	if err != nil || !strings.HasPrefix(string(shown[:n]), "supvisors is running: pid 7, ") {
		t.Errorf("a user reads %q, %v", shown[:n], err)
	}
}
