package join

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

const (
	daemon = "[supervisord]\npidfile=%(here)s/pid\nlogfile=%(here)s/log\n[unix_http_server]\nfile=%(here)s/sock\n"
	port   = "[inet_http_server]\nport=127.0.0.1:9001\n"
)

// initHost runs "cluster init" for the file main.conf in dir, and returns the exit status and all output.
func initHost(dir string, args ...string) (int, string) {
	var out strings.Builder
	status := InitCluster(append([]string{"init", "--yes", "-c", filepath.Join(dir, "main.conf")}, args...), nil, &out, &out)
	return status, out.String()
}

// writeHost returns a new folder in which main.conf is a link to real.conf, which has the text.
func writeHost(t *testing.T, text string) string {
	dir := t.TempDir()
	err := errors.Join(os.Mkdir(filepath.Join(dir, "conf.d"), 0o700),
		os.WriteFile(filepath.Join(dir, "real.conf"), []byte(text), 0o640),
		os.Symlink("real.conf", filepath.Join(dir, "main.conf")))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// TestEdit checks that the missing options are added to the right file, and that the user's own values are kept.
func TestEdit(t *testing.T) {
	const (
		name    = "[supervisord]\nidentifier = n1\nfleet = true\n\n"
		cluster = "[rpcinterface:supvisors]\n" +
			"supervisor.rpcinterface_factory = supvisors.plugin:make_supvisors_rpcinterface\n" +
			"cluster_identity = true\nsynchro_options = LIST,TIMEOUT\n"
		all = name + "[inet_http_server]\nport = *:9001\ntokens_only = true\n\n" + cluster
	)
	windows := strings.NewReplacer("\n", "\r\n").Replace
	for _, c := range []struct{ name, main, appended, included string }{
		{name: "main file", main: daemon, appended: "\n" + all},
		{name: "no last line", main: strings.TrimSpace(daemon), appended: "\n\n" + all},
		{name: "lines of Windows", main: windows(daemon), appended: windows("\n" + all)},
		{name: "included folder", main: daemon + "[include]\nfiles=absent/*.conf conf.d/*.conf\n", included: all},
		{name: "open ports", main: daemon + port + "[rest]\n",
			appended: "\n" + name + "[inet_http_server]\ntokens_only = true\n\n[rest]\ntokens_only = true\n\n" + cluster},
		{name: "rules without a port", main: daemon + "[rpcinterface:supvisors]\nrules_files=*.xml\n", appended: "\n" + all},
		{name: "login without a port", main: daemon + "[inet_http_server]\nusername=a\npassword=b\n",
			appended: "\n" + name + "[inet_http_server]\nport = *:9001\n\n" + cluster},
		{name: "dependency on the new name", appended: "\n" + all,
			main: daemon + "[program:db]\ncommand=db\nnodes=n1\n[program:web]\ncommand=web\ndepends_on=db\n"},
		{name: "section for other nodes", main: daemon + "[program:web]\ncommand=web\nnodes=!n1\n", appended: "\n" + all},
		{name: "users", main: daemon + port + "[user:ann]\npassword=x\n", appended: "\n" + name + cluster},
		{name: "port that is open on purpose", main: daemon + port + "tokens_only=false\n" + cluster,
			appended: "\n" + strings.TrimSuffix(name, "\n")},
		{name: "own values", main: daemon + port + "username=a\npassword=b\n[supervisord]\nidentifier=n1\nfleet=false\n" +
			"[rpcinterface:supvisors]\nsupervisor.rpcinterface_factory=x\nsynchro_options=TIMEOUT\n",
			appended: "\n[rpcinterface:supvisors]\ncluster_identity = true\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := writeHost(t, c.main)
			for range 2 {
				if status, out := initHost(dir, "--name", "n1"); status != exitOK {
					t.Fatal(out)
				}
			}
			for file, want := range map[string]string{"real.conf": c.main + c.appended, "conf.d/supvisors-cluster.conf": c.included} {
				if got, _ := os.ReadFile(filepath.Join(dir, file)); string(got) != want {
					t.Errorf("%s: got %q, want %q", file, got, want)
				}
			}
			if info, err := os.Stat(filepath.Join(dir, "real.conf")); err != nil || info.Mode().Perm() != 0o640 {
				t.Errorf("the mode has changed: %v, %v", info, err)
			}
			cfg, err := config.Load(filepath.Join(dir, "main.conf"), config.Flags{}, nil)
			if err != nil || !cfg.Supvisors.Identity {
				t.Errorf("the daemon reads something else: %v", err)
			}
		})
	}
}

func TestRefusalsChangeNothing(t *testing.T) {
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer busy.Close()
	for _, c := range []struct{ own, flags, want string }{
		{own: port, flags: "--port *:9002", want: "main.conf:7 sets port = 127.0.0.1:9001, which contradicts --port"},
		{own: "[supervisord]\nidentifier=a\n", flags: "--name b", want: "contradicts --name b"},
		{own: "[supervisord]\nfleet=true\n", flags: "--no-fleet", want: "contradicts --no-fleet"},
		{own: port + "tokens_only=false\n", want: "leaves the port without a login"},
		{own: "[program:web]\nnodes=b\n", flags: "--name b", want: "does not specify a command"},
		{own: "[rpcinterface:supvisors]\nownership_lease=soon\n", want: "ownership_lease"},
		{flags: "--restart --port " + busy.Addr().String(), want: "Choose another one with --port"},
		{own: "[inet_http_server]\nport=" + busy.Addr().String(), flags: "--restart", want: "Start it first"},
	} {
		dir := writeHost(t, daemon+c.own)
		if status, out := initHost(dir, strings.Fields(c.flags)...); status != exitFailure || !strings.Contains(out, c.want) {
			t.Errorf("status %d, %q; want %q", status, out, c.want)
		}
		text, _ := os.ReadFile(filepath.Join(dir, "main.conf"))
		if _, err := os.Stat(filepath.Join(dir, "pid.state")); err == nil || string(text) != daemon+c.own {
			t.Errorf("%s: the host has changed", c.want)
		}
	}
}

func TestParse(t *testing.T) {
	c := &command{}
	args := []string{"svj_x", "--yes", "-c", "file", "--lifetime=2d"}
	if err := c.parse(subcommand.Cluster, args); err != nil || len(c.words) != 1 ||
		!c.yes || c.flags.Configuration != "file" ||
		c.lifetime.Hours() != 48 {
		t.Errorf("%+v, %v", c, err)
	}
	for _, bad := range [][]string{{"--lifetime", "10s"}, {"--lifetime"}, {"--what"}, {"--lifetime", "soon"}} {
		if err := (&command{}).parse(subcommand.Cluster, bad); err == nil {
			t.Errorf("%q is right", bad)
		}
	}
}

func TestEditConvertsUTF16(t *testing.T) {
	path := filepath.Join(t.TempDir(), "supervisord.conf")
	wide := "\xff\xfe" + strings.Join(strings.Split(daemon, ""), "\x00") + "\x00"
	if err := os.WriteFile(path, []byte(wide), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(path, config.Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	e, err := newEdit(cfg, []setting{{section: "a", key: "x", value: "1"}})
	if err != nil {
		t.Fatal(err)
	}
	if want := daemon + "\n[a]\nx = 1\n"; string(e.text) != want {
		t.Errorf("got %q, want %q", e.text, want)
	}
}
