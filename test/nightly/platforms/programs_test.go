package platforms

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// reporter returns the section of a program that writes one line to the file NAME.log, and then idles. The shell
// expands the text of the line.
func reporter(name, line string, options ...string) string {
	return fmt.Sprintf("[program:%[1]s]\ncommand=/bin/sh -c 'echo %[2]s; exec sleep 600'\nstartsecs=0\n"+
		"stdout_logfile=@DIR@/%[1]s.log\n%[3]s\n", name, line, strings.Join(options, "\n"))
}

func TestDirectoryAndUmask(t *testing.T) {
	h := newHost(t, reporter("a", "$(pwd) $(umask)", "directory=/dev", "umask=027"))
	d := h.Start()
	if got, want := awaitLine(h, "a.log"), "/dev 0027"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	d.Stop()
}

// The oldest system calls of 32-bit ARM take ids of 16 bits, so this user has a larger one.
func TestUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	h := newHost(t, reporter("a", "$(id -u) $(id -ru)", "user=70000", "directory=/"))
	d := h.Start()
	if got, want := awaitLine(h, "a.log"), "70000 70000"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	d.Stop()
}

func TestFailedStart(t *testing.T) {
	const once = "startretries=0\nstartsecs=60\n"
	h := newHost(t, "[program:exec]\ncommand=@DIR@/script\nstderr_logfile=@DIR@/exec.log\n"+once+
		"[program:chdir]\ncommand=sleep 600\ndirectory=@DIR@/missing\nstderr_logfile=@DIR@/chdir.log\n"+once)
	if err := os.WriteFile(h.Path("script"), []byte("#!/missing/interpreter\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	d := h.Start()
	for _, name := range []string{"exec", "chdir"} {
		info := awaitState(h, name, "FATAL")
		got := info.SpawnErr + "\n" + h.Read(name+".log")
		if !strings.Contains(got, "couldn't "+name) || !strings.Contains(got, "ENOENT") {
			t.Errorf("%s: got %q, want the failed call and ENOENT", name, got)
		}
	}
	d.Stop()
}

func TestRestartAndStop(t *testing.T) {
	h := newHost(t, "[program:a]\ncommand=sleep 600\nautorestart=true\nstopwaitsecs=60\n")
	d := h.Start()
	first := awaitState(h, "a", "RUNNING").PID
	if err := syscall.Kill(first, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	h.Until("a runs again", func() bool { return awaitState(h, "a", "RUNNING").PID != first })
	h.MustCall(nil, "supervisor.stopProcess", "a")
	h.AwaitLog("stopped: a (terminated by SIGTERM)", 1)
	d.Stop()
}

// The Go runtime raises the daemon's limit of open files. Programs must get the original limit, or minfds if that is
// higher, and none of the daemon's descriptors.
func TestLimitsAndDescriptors(t *testing.T) {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil || limit.Max < 4096 {
		t.Skip("needs a hard limit of 4096 open files: ulimit -Hn 4096")
	}
	const files = "$(ulimit -Sn)"
	for minfds, inherited := range map[string]string{"1024": "1500", "3000": "3000"} {
		t.Run("minfds="+minfds, func(t *testing.T) {
			h := newHost(t, reporter("plain", files)+reporter("umask", files, "umask=027")+
				reporter("own", files, "rlimit_nofile=500"))
			h.Wrapper = []string{"/bin/sh", "-c", `ulimit -Sn 1500 && exec "$@" 7</dev/null`, "sh"}
			d := h.Start("--minfds", minfds)
			for name, want := range map[string]string{"plain": inherited, "umask": inherited, "own": "500"} {
				if got := awaitLine(h, name+".log"); got != want {
					t.Errorf("%s may open %s files, want %s", name, got, want)
				}
				pid := awaitState(h, name, "RUNNING").PID
				h.Until(name+" has only the descriptors 0, 1 and 2", func() bool {
					return slices.Equal(listDescriptors(t, pid), []string{"0", "1", "2"})
				})
			}
			d.Stop()
		})
	}
}

func listDescriptors(t *testing.T, pid int) (numbers []string) {
	t.Helper()
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		numbers = append(numbers, entry.Name())
	}
	return numbers
}
