package doctor

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

func TestReplacedFiles(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "app.log")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if fileCreated(file).IsZero() {
		t.Skip("needs birth times of files: set TMPDIR to a folder on ext4")
	}
	one := func(name string, pid int, started time.Duration, writable ...string) supervisor.Counted {
		spec, i := &process.Spec{}, info(name, process.Running, nil)
		spec.Protection.Writable, i.PID, i.Start = writable, pid, time.Now().Add(started)
		return supervisor.Counted{Process: supervisor.Process{Spec: spec, Info: *i}}
	}
	all := []supervisor.Counted{
		one("older", 1, -time.Hour, file),
		one("newer", 1, time.Hour, file),
		one("folder", 1, -time.Hour, file, dir),
		one("stopped", 0, -time.Hour, file),
	}
	want(t, ReplacedFiles(all, ""),
		"warning protection older: "+file+" was created or replaced after its start, so writable does not cover it")
}

func TestDenialHint(t *testing.T) {
	const limited = "it was denied access, and is limited by "
	for _, tt := range []struct {
		protection   process.Protection
		output, want string
	}{
		{output: "cat: /srv/a: Permission denied"},
		{protection: process.Protection{State: []string{"a"}}, output: "cat: /srv/a: Permission denied"},
		{protection: process.Protection{Protect: true}, output: "connection refused"},
		{
			protection: process.Protection{Protect: true},
			output:     "open /srv/a: read-only file system",
			want:       limited + "protect=true: if it must write another path, add that to writable",
		},
		{
			protection: process.Protection{Writable: []string{"/a", "-/b"}, Readable: []string{"/c"}},
			output:     "  code: 'EACCES',",
			want: limited +
				"writable=/a,-/b and readable=/c: if it needs another path, add that to readable or writable",
		},
		{
			protection: process.Protection{Capabilities: new(uint64)},
			output:     "chown: Operation not permitted",
			want:       limited + "capabilities",
		},
	} {
		if got := DenialHint(&tt.protection, []string{tt.output, "exiting"}); got != tt.want {
			t.Errorf("%q: got %q, want %q", tt.output, got, tt.want)
		}
	}
}
