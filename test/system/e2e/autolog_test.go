package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/holdtest"
)

// TestAutoLogsOnSlowDisk checks that the disk of the AUTO logs delays only the programs that have such logs.
func TestAutoLogsOnSlowDisk(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	if err := os.Mkdir(h.Path("slow"), 0o755); err != nil {
		t.Fatal(err)
	}
	h.Write("conf", strings.Replace(basics, "childlogdir=@DIR@", "childlogdir=@DIR@/slow", 1)+`
[program:auto]
command=sh -c "echo hello; exec cat"
[program:manual]
command=cat
autostart=false
[program:named]
command=cat
stdout_logfile=@DIR@/named.log
redirect_stderr=true
`)
	release, err := holdtest.BlockFolder(h.Path("slow"))
	if err != nil {
		t.Skip(err)
	}
	defer release()
	d := h.Start()
	d.AwaitLog("success: named", 1)

	release()
	h.Until("the AUTO log has the output", func() bool {
		var text string
		return h.Call(&text, "supervisor.readProcessStdoutLog", "auto", 0, 0) == nil && text == "hello\n"
	})
	h.Until("the stopped program has its logs", func() bool {
		files, _ := filepath.Glob(h.Path("slow/manual-*.log"))
		return len(files) == 2
	})
	d.Stop()
}
