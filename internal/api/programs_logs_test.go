package api_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// logged configures one process with logs of known content, and one process without logs.
const logged = `
[program:p]
command=PLAY idle
autostart=false
stdout_logfile=DIR/out
stderr_logfile=DIR/err
[program:nolog]
command=PLAY idle
autostart=false
stdout_logfile=NONE
stderr_logfile=NONE
[program:lost]
command=PLAY idle
autostart=false
stdout_logfile=DIR/lost
`

func TestReadProcessLogs(t *testing.T) {
	d := apitest.NewDaemon(t,
		logged+

			"[program:device]\ncommand=PLAY idle\nautostart=false\nstdout_logfile=/dev/stdout\nstdout_logfile_maxbytes=0\n", nil)
	text := strings.Repeat("0123456789", 10)
	d.Sup.Write("out", text)
	d.Sup.Write("err", "wrong")
	for _, c := range []struct {
		offset, length int
		want           string
	}{
		{0, 0, text},
		{0, 5, text[:5]},
		{10, 7, text[10:17]},
		{95, 0, text[95:]},
		{1000, 5, ""},
		{95, 50, text[95:]},
		{-7, 0, text[93:]},
		{-1000, 0, text},
	} {
		d.Want(c.want, "supervisor.readProcessStdoutLog", "p", c.offset, c.length)
		d.Want(c.want, "supervisor.readProcessLog", "p:p", c.offset, c.length)
	}
	d.Want("ong", "supervisor.readProcessStderrLog", "p", -3, 0)
	for _, method := range []string{"readProcessStdoutLog", "readProcessLog", "readProcessStderrLog"} {
		d.WantFault(rpc.BadArguments, "BAD_ARGUMENTS", "supervisor."+method, "p", -5, 3)
		d.WantFault(rpc.BadArguments, "BAD_ARGUMENTS", "supervisor."+method, "p", 0, -3)
		d.WantFault(rpc.NoFile, "NO_FILE", "supervisor."+method, "nolog", 0, 0)
		d.WantFault(rpc.BadName, "BAD_NAME: p:*", "supervisor."+method, "p:*", 0, 0)
	}
	d.WantFault(rpc.NoFile, "NO_FILE: "+d.Sup.Path("lost"), "supervisor.readProcessLog", "lost", 0, 0)
	d.WantFault(rpc.Failed, "FAILED: device; "+api.DescribeUnreadableLog("/dev/stdout"), "supervisor.readProcessLog",
		"device", 0, 0)
}

func TestTailProcessLogs(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	text := strings.Repeat("0123456789", 10)
	d.Sup.Write("out", text)
	d.Sup.Write("err", "wrong")
	for _, c := range []struct {
		offset, length, start int
		overflow              bool
	}{
		{0, 100, 0, false},
		{0, 500, 0, false},
		{90, 10, 90, false},
		{100, 10, 100, false},
		{0, 10, 90, true},
		{20, 30, 70, true},
		{0, 0, 100, true},
		{500, 10, 100, false},
	} {
		want := []any{text[c.start:], 100, c.overflow}
		d.Want(want, "supervisor.tailProcessStdoutLog", "p", c.offset, c.length)
		d.Want(want, "supervisor.tailProcessLog", "p", c.offset, c.length)
	}
	d.Want([]any{"wrong", 5, false}, "supervisor.tailProcessStderrLog", "p", 0, 9)
	d.Want([]any{"", 0, false}, "supervisor.tailProcessStdoutLog", "nolog", 5, 10)
	d.Want([]any{"", 0, false}, "supervisor.tailProcessStderrLog", "nolog", 5, 10)
	d.Want([]any{"", 0, false}, "supervisor.tailProcessStdoutLog", "lost", 5, 10)
	d.WantFault(rpc.BadName, "BAD_NAME: p:*", "supervisor.tailProcessStderrLog", "p:*", 0, 0)
}

// The response is valid XML whatever a program writes. Characters that XML cannot represent are replaced, and
// the rest is kept.
func TestUnreadableLogs(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	d.Sup.Write("out", "é€\x1b[31mred\x00\xff<&>\r\n")
	want := "é€\uFFFD[31mred\uFFFD\uFFFD<&>\r\n"
	d.Want(want, "supervisor.readProcessStdoutLog", "p", 0, 0)
	d.Want([]any{want, 20, false}, "supervisor.tailProcessStdoutLog", "p", 0, 100)
	d.Want("\uFFFD€", "supervisor.readProcessStdoutLog", "p", 1, 4) // The range starts inside a character.
	every := make([]byte, 256)
	for i := range every {
		every[i] = byte(i)
	}
	d.Sup.Write("out", string(every))
	if text := d.Ask("supervisor.readProcessStdoutLog", "p", 0, 0).(string); !utf8.ValidString(text) ||
		!strings.Contains(text, "xyz{") {
		t.Errorf("got %q", text)
	}
}

func TestClearLogs(t *testing.T) {
	d := apitest.NewDaemon(t, logged+"[program:cat]\ncommand=PLAY cat\nstartsecs=0\npriority=1\nstdout_logfile=DIR/cat\n", nil)
	d.Sup.Wait("cat", process.Running)
	d.Want(true, "supervisor.sendProcessStdin", "cat", "before\n")
	d.WaitText("cat", "before")
	for _, method := range []string{"clearProcessLogs", "clearProcessLog"} {
		d.Want(true, "supervisor."+method, "cat")
		d.Want("", "supervisor.readProcessStdoutLog", "cat", 0, 0)
		d.Want(true, "supervisor.sendProcessStdin", "cat", "after\n")
		d.WaitText("cat", "after\n")
	}
	d.Want("after\n", "supervisor.readProcessStdoutLog", "cat", 0, 0)
	d.Sup.Write("out", "x")
	if err := os.Mkdir(d.Sup.Path("lost"), 0o755); err != nil {
		t.Fatal(err)
	}
	results := d.Ask("supervisor.clearAllProcessLogs").([]any)
	if len(results) != 4 {
		t.Fatalf("got %v", results)
	}
	for i, want := range []rpc.Map{
		apitest.OK("cat", "cat"), apitest.OK("lost", "lost"), apitest.OK("nolog", "nolog"), apitest.OK("p", "p"),
	} {
		got := results[i].(rpc.Map)
		if i == 1 {
			if apitest.Member(t, got, "status") != rpc.Failed ||
				!strings.HasPrefix(apitest.Member(t, got, "description").(string), "FAILED: ") {
				t.Errorf("got %v", got)
			}
			continue
		}
		for j := range want {
			if got[j] != want[j] {
				t.Errorf("got %v, want %v", got, want)
			}
		}
	}
	d.Want("", "supervisor.readProcessStdoutLog", "cat", 0, 0)
	d.Want("", "supervisor.readProcessStdoutLog", "p", 0, 0)
}

func TestMainLog(t *testing.T) {
	d := apitest.NewDaemon(t, "", nil)
	wholeGroup := d.Ask("supervisor.readLog", 0, 0).(string)
	if !strings.Contains(wholeGroup, "INFO supervisord started\n") {
		t.Fatalf("log: %q", wholeGroup)
	}
	d.Want(wholeGroup[:20], "supervisor.readMainLog", 0, 20)
	d.Want(wholeGroup[len(wholeGroup)-10:], "supervisor.readLog", -10, 0)
	d.WantFault(rpc.BadArguments, "BAD_ARGUMENTS", "supervisor.readLog", -5, 3)
	d.WantFault(rpc.BadArguments, "BAD_ARGUMENTS", "supervisor.readMainLog", 0, -3)
	d.Want(true, "supervisor.clearLog")
	if text := d.Ask("supervisor.readLog", 0, 0).(string); text != "" {
		t.Errorf("after the clear: %q", text)
	}
	if err := os.Remove(d.Sup.Path("main.log")); err != nil {
		t.Fatal(err)
	}
	d.WantFault(rpc.NoFile, "NO_FILE: "+d.Sup.Path("main.log"), "supervisor.readLog", 0, 0)
	d.WantFault(rpc.NoFile, "NO_FILE", "supervisor.clearLog")
}

// A log may be larger than the maximum int of a 32-bit build.
func TestLargeLog(t *testing.T) {
	d := apitest.NewDaemon(t, logged, nil)
	d.Sup.Write("out", "")
	const size = int64(3) << 30
	if err := os.Truncate(d.Sup.Path("out"), size); err != nil { // A sparse file needs no disk space.
		t.Fatal(err)
	}
	file, err := os.OpenFile(d.Sup.Path("out"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteString("end"); err != nil {
		t.Fatal(err)
	}
	value, err := d.Call("supervisor.tailProcessStdoutLog", "p", size, 3)
	if list, ok := value.([]any); err != nil || !ok || fmt.Sprint(list) != "[end 3221225475 false]" {
		t.Errorf("%v, %v", value, err)
	}
	d.Want("end", "supervisor.readProcessStdoutLog", "p", size, 3)
}
