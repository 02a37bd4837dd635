package e2e

import (
	"context"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// young are the system calls that came after Linux 3.10: an old kernel does not know them, and the seccomp profile of an old Docker refuses them.
// Without clone3 the C library of the test binary may not start a thread; the daemon has none.
var young = []uint32{unix.SYS_CLOSE_RANGE, unix.SYS_PIDFD_OPEN, unix.SYS_PIDFD_SEND_SIGNAL, unix.SYS_PIDFD_GETFD, unix.SYS_OPENAT2, unix.SYS_STATX,
	unix.SYS_FACCESSAT2, unix.SYS_EPOLL_PWAIT2, unix.SYS_MEMFD_CREATE, unix.SYS_COPY_FILE_RANGE, unix.SYS_RENAMEAT2, unix.SYS_EXECVEAT,
	unix.SYS_PREADV2, unix.SYS_PWRITEV2, unix.SYS_IO_URING_SETUP, unix.SYS_RSEQ, unix.SYS_SCHED_SETATTR, unix.SYS_SCHED_GETATTR}

// execOnOldKernel plays the role "refused ERRNO PROGRAM ARGUMENT...". It executes a program in which the young system
// calls fail with ERRNO.
func execOnOldKernel(args []string) {
	errno, _ := strconv.Atoi(args[0])
	err := fakeprog.RefuseSystemCalls(young, unix.SECCOMP_RET_ERRNO|uint32(errno))
	if err == nil {
		err = syscall.Exec(args[1], args[1:], os.Environ())
	}
	panic(err)
}

// A daemon on an old kernel does all that it does on a new one: it starts programs in every way, keeps descriptors from them, restarts, detaches.
func TestOldKernel(t *testing.T) {
	t.Parallel()
	for _, answer := range []syscall.Errno{syscall.EPERM, syscall.ENOSYS} {
		t.Run(unix.ErrnoName(answer), func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			h.Write("conf", basics+"[program:env]\ncommand=@SELF@ play env @DIR@/env\n[program:shim]\ncommand=@SELF@ play env @DIR@/shim\numask=027\n")
			number := strconv.Itoa(int(answer))
			cmd := h.Command(context.Background(), "play", "refused", number, os.Args[0], "-n", "-c", h.Path("conf"))
			inherited, err := os.Open(os.DevNull)
			if err != nil {
				t.Fatal(err)
			}
			defer inherited.Close()
			cmd.ExtraFiles = []*os.File{inherited}
			d := h.Launch(cmd)
			for n := range 2 {
				for _, name := range []string{"env", "shim"} {
					h.Until("the program has told what it sees", func() bool { return h.Read(name) != "" })
					if seen := h.Read(name); strings.Contains(seen, "fd 3 /dev/null") {
						t.Errorf("%s sees a descriptor of the daemon:\n%s", name, seen)
					}
					os.Remove(h.Path(name))
				}
				if n == 0 {
					d.Cmd.Process.Signal(syscall.SIGHUP)
				}
			}
			d.Stop()
			if r := h.Run("play", "refused", number, os.Args[0], "-c", h.Path("conf")); r.Code != 0 {
				t.Fatalf("detached: %+v", r)
			}
			stopDetached(h)
		})
	}
}

// stopDetached ends a daemon that has detached.
func stopDetached(h *daemontest.Host) {
	h.T.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(h.Read("pid")))
	if err != nil {
		h.T.Fatal(err)
	}
	syscall.Kill(pid, syscall.SIGTERM)
	h.Until("the daemon has ended", func() bool { return len(h.Processes()) == 0 })
	h.CheckClean()
}
