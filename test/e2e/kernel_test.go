package e2e

import (
	"context"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// young are the system calls that came after Linux 3.10: an old kernel does not know them, and the seccomp profile of an old Docker refuses them.
// Without clone3 the C library of the test binary may not start a thread; the daemon has none.
var young = []uint32{unix.SYS_CLOSE_RANGE, unix.SYS_PIDFD_OPEN, unix.SYS_PIDFD_SEND_SIGNAL, unix.SYS_PIDFD_GETFD, unix.SYS_OPENAT2, unix.SYS_STATX,
	unix.SYS_FACCESSAT2, unix.SYS_EPOLL_PWAIT2, unix.SYS_MEMFD_CREATE, unix.SYS_COPY_FILE_RANGE, unix.SYS_RENAMEAT2, unix.SYS_EXECVEAT,
	unix.SYS_PREADV2, unix.SYS_PWRITEV2, unix.SYS_IO_URING_SETUP, unix.SYS_RSEQ, unix.SYS_SCHED_SETATTR, unix.SYS_SCHED_GETATTR}

// refuse has the young calls answer with an error in this thread and all that it executes.
func refuse(answer syscall.Errno) error {
	runtime.LockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	filter := []unix.SockFilter{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}} // the number of the call
	for _, call := range young {
		filter = append(filter, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, Jf: 1, K: call},
			unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(answer)})
	}
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	return unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)), 0, 0)
}

// A daemon on an old kernel does all that it does on a new one: it starts programs in every way, keeps descriptors from them, restarts, detaches.
func TestOldKernel(t *testing.T) {
	t.Parallel()
	for _, answer := range []syscall.Errno{syscall.EPERM, syscall.ENOSYS} {
		t.Run(unix.ErrnoName(answer), func(t *testing.T) {
			t.Parallel()
			p := newPlace(t)
			p.write("conf", basics+"[program:env]\ncommand=@SELF@ play env @DIR@/env\n[program:shim]\ncommand=@SELF@ play env @DIR@/shim\numask=027\n")
			number := strconv.Itoa(int(answer))
			cmd := p.command(context.Background(), "play", "refused", number, os.Args[0], "-n", "-c", p.path("conf"))
			inherited, err := os.Open(os.DevNull)
			if err != nil {
				t.Fatal(err)
			}
			defer inherited.Close()
			cmd.ExtraFiles = []*os.File{inherited}
			d := p.launch(cmd)
			for n := range 2 {
				for _, name := range []string{"env", "shim"} {
					p.until("the program has told what it sees", func() bool { return p.read(name) != "" })
					if seen := p.read(name); strings.Contains(seen, "fd 3 /dev/null") {
						t.Errorf("%s sees a descriptor of the daemon:\n%s", name, seen)
					}
					os.Remove(p.path(name))
				}
				if n == 0 {
					d.cmd.Process.Signal(syscall.SIGHUP)
				}
			}
			d.stop()
			if r := p.run("play", "refused", number, os.Args[0], "-c", p.path("conf")); r.code != 0 {
				t.Fatalf("detached: %+v", r)
			}
			p.stopDetached()
		})
	}
}

// stopDetached ends a daemon that has detached.
func (p *place) stopDetached() {
	p.t.Helper()
	pid, err := strconv.Atoi(strings.TrimSpace(p.read("pid")))
	if err != nil {
		p.t.Fatal(err)
	}
	syscall.Kill(pid, syscall.SIGTERM)
	p.until("the daemon has ended", func() bool { return len(p.processes()) == 0 })
	p.clean()
}
