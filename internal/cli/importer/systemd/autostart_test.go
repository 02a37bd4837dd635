package systemd_test

import (
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer"
	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

const (
	starts       = "[program:a]\n!autostart=false"
	doesNotStart = "[program:a]\nautostart=false"
)

func TestStartOfLooseUnits(t *testing.T) {
	const wantsA = "[Unit]\nWants=a.service\n"
	importertest.Check(t, []testCase{
		{Name: "enabled", Files: files{"a.service": oneShot + enabled}, Want: starts + noNotes},
		{Name: "nothing starts a oneshot", Files: files{"a.service": oneShot}, Want: doesNotStart + noNotes},
		{Name: "nothing starts a server", Files: files{"a.service": server}, Want: "; differs: autostart=true"},
		{Name: "a drop-in empties the list", Want: doesNotStart,
			Files: files{"a.service": oneShot + enabled, "a.service.d/a.conf": "[Install]\nWantedBy=\n"}},
		{Name: "wanted by an enabled target", Files: files{"a.service": oneShot, "b.target": wantsA + enabled},
			Want: starts + noNotes},
		{Name: "wanted by a target that does not start", Files: files{"a.service": server, "b.target": wantsA},
			Want: doesNotStart + "\n; left out: started by=b.target"},
		{Name: "wanted by an unknown target", Files: files{"a.service": server + "[Install]\nWantedBy=b.target\n"},
			Want: "; differs: WantedBy=b.target"},
		{Name: "wanted at a shutdown", Files: files{"a.service": oneShot + "[Install]\nWantedBy=shutdown.target\n"},
			Want: doesNotStart + "\n; left out: started by=shutdown.target"},
		{Name: "started by a failure", Args: "a.service",
			Files: files{"a.service": server, "b.service": "[Unit]\nOnFailure=a.service\n" + server + enabled},
			Want:  doesNotStart + "\n; left out: started by=b.service"},
		{Name: "started by a path", Files: files{"a.service": server, "a.path": "[Path]\nPathExists=/a\n" + enabled},
			Want: doesNotStart + "\n; left out: started by=a.path"},
		{Name: "a socket of another name", Args: "a.service", Files: files{"a.service": server,
			"b.socket": "[Socket]\nListenStream=80\nService=a.service\n[Install]\nWantedBy=sockets.target\n"},
			Want: starts + "\nsockets=b.socket=tcp://[::]:80\n; differs: ListenStream=80: the program starts with"},
		{Name: "a timer of another name", Args: "a.service",
			Files: files{"a.service": oneShot, "b.timer": daily + "Unit=a.service\n" + timerEnabled},
			Want:  doesNotStart + "\nschedule=0 0 * * *" + noNotes},
		{Name: "a timer of this name for another service", Args: "a.service",
			Files: files{"a.service": oneShot, "b.service": oneShot,
				"a.timer": daily + "Unit=b.service\n" + timerEnabled},
			Want: doesNotStart + "\n!schedule=\n![program:b]"},
		{Name: "the timer of an instance", Args: "a@x.service",
			Files: files{"a@.service": oneShot, "a@.timer": daily + timerEnabled},
			Want:  "schedule=0 0 * * *" + noNotes},
		{Name: "a timer that is not enabled", Files: files{"a.service": oneShot, "a.timer": daily},
			Want: doesNotStart + "\n; left out: OnCalendar=daily: a.timer is not enabled\n!overlap="},
		{Name: "a timer and [Install]", Files: files{"a.service": oneShot + enabled, "a.timer": daily + timerEnabled},
			Want: doesNotStart + "\n; differs: WantedBy=multi-user.target: only the timer"},
		{Name: "templates that want each other", Args: "a@x.service",
			Files: files{"a@.service": "[Unit]\nWants=a@%ix.service\n" + server + enabled}, Want: "[program:a@x]"},
	})
}

// The import reads only the names of the links that enable units, so most tests use empty files.
func TestStartOfInstalledUnits(t *testing.T) {
	const etc, lib = "etc/systemd/system/", "usr/lib/systemd/system/"
	const atBoot = etc + "multi-user.target.wants/"
	importertest.Check(t, []testCase{
		{Name: "enabled", Args: lib + "a.service", Files: files{lib + "a.service": server, atBoot + "a.service": ""},
			Want: starts + noNotes},
		{Name: "disabled", Args: etc, Files: files{etc + "a.service": server + enabled, atBoot + "b.service": ""},
			Want: doesNotStart + "\n; differs: WantedBy"},
		{Name: "a server that nothing starts", Args: etc,
			Files: files{etc + "a.service": server, atBoot + "b.service": ""},
			Want:  doesNotStart + noNotes},
		{Name: "required by an enabled unit", Args: etc + "a.service", Files: files{etc + "a.service": server,
			lib + "b.service": server, etc + "b.service.requires/a.service": "", atBoot + "b.service": ""},
			Want: starts + noNotes},
		{Name: "masked", Args: lib + "a.service",
			Files: files{lib + "a.service": server, etc + "a.service": "", atBoot + "a.service": ""},
			Want:  doesNotStart},
		{Name: "replaced", Args: lib + "a.service", Files: files{lib + "a.service": server, etc + "a.service": server},
			Want: "; differs: unit=a.service: systemd uses DIR/etc/systemd/system/a.service"},
		{Name: "a disabled timer", Args: etc,
			Files: files{etc + "a.service": oneShot, etc + "a.timer": daily + timerEnabled, atBoot + "b.service": ""},
			Want:  doesNotStart + "\n; left out: OnCalendar\n!overlap="},
		{Name: "a timer and its service are enabled", Args: etc, Files: files{etc + "a.service": oneShot + enabled,
			etc + "a.timer": daily, atBoot + "a.service": "", etc + "timers.target.wants/a.timer": ""},
			Want: "autostart=true\nschedule=0 0 * * *" + noNotes},
		{Name: "a template brings its enabled instances", Args: etc,
			Files: files{etc + "a@.service": server + enabled, atBoot + "a@1.service": "", atBoot + "a@2.service": ""},
			Want:  "[program:a@1]\n[program:a@2]\n!autostart" + noNotes},
	})
}

func TestStartThroughLinks(t *testing.T) {
	importertest.Run(t, files{"a.service": server, "m.service": server, "default.target.wants/x": ""}, ".")
	for link, target := range map[string]string{
		"alias.service": "a.service", "default.target.wants/alias.service": "../alias.service",
		"default.target.wants/m.service": "../m.service", "masked.service": os.DevNull,
	} {
		if err := os.Symlink(target, link); err != nil {
			t.Fatal(err)
		}
	}
	var out strings.Builder
	status := importer.Main([]string{"a.service", "default.target.wants/m.service", "masked.service"}, &out, &out)
	got := out.String()
	if status != 1 || strings.Count(got, "[program:") != 2 || strings.Contains(got, "autostart") ||
		!strings.Contains(got, "unit=masked.service") {
		t.Errorf("got status %d, want 1 with two programs that start and a masked unit:\n%s", status, got)
	}
}
