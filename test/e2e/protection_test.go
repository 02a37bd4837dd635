package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// private writes a mark into its /tmp before it starts. It is ready, and stays alive, only while its checks see the mark too.
const private = `[program:web]
private_tmp=true
pre_start=/bin/sh -c "echo once >> /tmp/MARK"
command=/bin/sleep 1000
ready_check=/bin/test -e /tmp/MARK
post_stop=/bin/sh -c "echo stopped with $(cat /tmp/MARK)"
stdout_logfile=@DIR@/web.log
`

// TestPrivateTmp: the files of a run last as long as the run does, whatever becomes of the daemon, and no longer.
func TestPrivateTmp(t *testing.T) {
	t.Parallel()
	if !sandbox.ThisSystem().Mounts {
		t.Skip("needs root that may mount")
	}
	for _, how := range []string{"upgrade", "leftovers=keep", "leftovers=stop", "removed"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			p, mark, daemon := newPlace(t), rand.Text(), basics
			if strings.HasPrefix(how, "leftovers") {
				daemon = strings.Replace(basics, "user=root", how, 1)
			}
			marks := func(want int) {
				t.Helper()
				p.until(fmt.Sprint(want, " runs have files"), func() bool {
					found, _ := filepath.Glob("/tmp/supvisors-private-*/tmp/" + mark)
					return len(found) == want
				})
			}
			p.write("conf", daemon+strings.ReplaceAll(private, "MARK", mark))
			d := p.start()
			defer func() { d.stop() }()
			pid := p.runs("web")
			marks(1)
			if how == "upgrade" {
				p.mustCall(nil, "ops.upgrade")
				p.logged("supervisord upgraded from", 1)
			} else if d.kill(); how == "removed" {
				p.write("conf", daemon)
				d = p.start()
				marks(0)
				return
			} else {
				d = p.start()
			}
			p.until("it runs", func() bool { return (p.runs("web") == pid) == (how != "leftovers=stop") })
			marks(1)
			p.mustCall(nil, "supervisor.stopProcess", "web")
			marks(0)
			if log := p.read("web.log"); !strings.HasSuffix(log, "stopped with once\n") {
				t.Errorf("post_stop has said %q", log)
			}
		})
	}
}

// TestRuntimeDirectory: the processes of a program share the folder. It goes with the last of them, and each run of a single one finds it empty.
func TestRuntimeDirectory(t *testing.T) {
	t.Parallel()
	p, name := newPlace(t), "supvisors-test-"+rand.Text()
	p.write("conf", basics+`[program:web]
command=/bin/sh -c "echo x >> $RUNTIME_DIRECTORY/%(process_num)d && echo $RUNTIME_DIRECTORY > @DIR@/where && exec sleep 1000"
process_name=%(process_num)d
numprocs=2
runtime_directory=`+name+"\n")
	d := p.start()
	p.runs("web:0")
	p.runs("web:1")
	dir := strings.TrimSpace(p.read("where"))
	holds := func(want string) {
		t.Helper()
		p.until(dir+" holds "+want, func() bool {
			zero, _ := os.ReadFile(dir + "/0")
			one, _ := os.ReadFile(dir + "/1")
			return string(zero)+"|"+string(one) == want
		})
	}
	holds("x\n|x\n")
	p.mustCall(nil, "supervisor.stopProcess", "web:0")
	p.mustCall(nil, "supervisor.startProcess", "web:0")
	holds("x\nx\n|x\n")
	p.mustCall(nil, "supervisor.stopProcessGroup", "web")
	p.mustCall(nil, "supervisor.startProcess", "web:0")
	holds("x\n|")
	if d.stop(); anyExists(dir) {
		t.Error(dir, "outlasts the daemon")
	}
}

// TestProtectedFiles: what the lists allow and forbid beyond plain reads and writes.
func TestProtectedFiles(t *testing.T) {
	t.Parallel()
	if sandbox.ThisSystem().Weakness("writable") != "" || sandbox.ThisSystem().Refusal("writable") != "" {
		t.Skip("needs Landlock of Linux 6.2")
	}
	p := newPlace(t)
	p.mkdir("own/a")
	p.write("other", "text")
	p.write("try", "touch own/a/f; ln own/a/f own/g; mknod own/disk b 1 1; truncate -s 0 other; ln other own/link; rm other; ls own > /dev/stdout; cat other")
	p.write("conf", basics+"[program:p]\ncommand=/bin/sh try\ndirectory=@DIR@\nwritable=@DIR@/own\nstdout_logfile=@DIR@/out\nstartsecs=0\n")
	defer p.start().stop()
	p.holds("out", "a\ng\ntext")
}
