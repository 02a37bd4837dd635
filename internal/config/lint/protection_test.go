package lint

import (
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// useSystem fakes the available sandboxing features until the test ends.
func useSystem(t *testing.T, system sandbox.System) {
	realSystem := sandbox.ThisSystem
	t.Cleanup(func() { sandbox.ThisSystem = realSystem })
	sandbox.ThisSystem = func() sandbox.System { return system }
}

func TestProtectedPaths(t *testing.T) {
	useSystem(t, sandbox.System{Root: true, Mounts: true, Landlock: 3})
	for options, want := range map[string][]string{
		"readable=/var/lib/pg":                          {"will not find /var/lib/pg"},
		"readable=/var/lib/pg\nstate_directory=pg":      nil,
		"readable=/var/lib/pg\nstate_directory=pg/main": nil,
		"readable=/var/lib/pg/main\nstate_directory=pg": {"will not find /var/lib/pg/main"},
		"writable=/var/run/pg\nruntime_directory=pg":    nil,
		"writable=/var/log/existing":                    {"INFO 3: [program:a] writable: the running program loses access"},
		"writable=/var/log/existing,/var/log":           nil,
		"readable=/etc/redis.conf":                      nil,
		"private_tmp=true\nenv_files=-/tmp/a.env":       {"looks for /tmp/a.env on the host"},
		"private_tmp=true\nenv_files=/tmp/host.env":     nil,
		"protect=true\nrestart_on_change=/var/tmp/a/":   {"looks for /var/tmp/a/* on the host"},
		"protect=true\n[device]\nlegacy_locks=true":     {"does not see the locks that [program:a] takes"},
		"restart_on_change=/tmp/restart":                nil,
	} {
		t.Run(options, func(t *testing.T) {
			m := machine(map[string]string{"/tmp/host.env": "A=1"})
			wantEach(t, found(t, m, "[program:a]\ncommand=/bin/cat\n"+options), want...)
		})
	}
}

func TestSocketFolders(t *testing.T) {
	const closed = "sockets=tcp://0.0.0.0:80, admin=unix:///srv/closed/web/sockets/a\n"
	for _, tt := range []struct {
		options string
		isRoot  bool
		want    []string
	}{
		{options: closed, want: []string{"a daemon without root cannot create it in /srv/closed,"}},
		{options: closed, isRoot: true},
		{options: closed + "pre_start=/bin/cat"},
		{options: "sockets=unix:///srv/app/web/a"},
	} {
		t.Run(tt.options, func(t *testing.T) {
			useSystem(t, sandbox.System{Root: tt.isRoot})
			wantEach(t, found(t, machine(nil), "[program:a]\ncommand=/bin/cat\n"+tt.options), tt.want...)
		})
	}
}
