package leftover

import (
	"os"
	"os/exec"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestProcessLivesUntilItsLastThreadExits(t *testing.T) {
	if exec.Command("python3", "-c", "import ctypes").Run() != nil {
		t.Skip("needs python3 with ctypes")
	}
	cmd := exec.Command("python3", "-c", "import ctypes, threading, time\n"+
		"threading.Thread(target=time.sleep, args=[600]).start()\n"+
		"ctypes.CDLL(None).pthread_exit(None)")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	await(t, "the exit of the main thread", func() bool {
		s, _ := readStat(cmd.Process.Pid)
		return s.HasMainThreadExited
	})
	p, _, isAlive := Lookup(cmd.Process.Pid)
	if !isAlive || !Alive(p.PID, p.Started) || !slices.Contains(DescendantsOf(os.Getpid()), p) {
		t.Fatal("a process with a running thread counts as exited")
	}
	p.Signal(unix.SIGKILL)
	await(t, "the exit of the process", func() bool { return !Alive(p.PID, p.Started) })
}

func TestGroupIsListedOnlyWithoutLeader(t *testing.T) {
	leader, endLeader := heir{}.start(t)
	member, _ := heir{group: leader.PID}.start(t)
	if got := Group(leader.PID); len(got) != 0 {
		t.Errorf("got the members %v, want none while a process has the leader's pid", got)
	}
	endLeader()
	if got := Group(leader.PID); !slices.Equal(got, []Process{member}) {
		t.Errorf("got the members %v, want %v", got, member)
	}
}

func TestOnlyUnknownLeaderIsFoundByItsPipe(t *testing.T) {
	for name, tt := range map[string]struct{ isLeader, isKnown, isFound bool }{
		"a leader":                  {isLeader: true, isFound: true},
		"another recorded child":    {isLeader: true, isKnown: true},
		"a member of another group": {},
	} {
		_, write, inode := newPipe(t)
		h := heir{stdout: write}
		if !tt.isLeader {
			// The test's own group has no number if its leader is outside the PID namespace.
			leader, _ := heir{}.start(t)
			h.group = leader.PID
		}
		p, _ := h.start(t)
		lost := []Child{{Files: [3]uint64{1: inode}}}
		findByPipes(lost, map[int]bool{p.PID: tt.isKnown})
		if isFound := lost[0].PID == p.PID; isFound != tt.isFound {
			t.Errorf("%s is taken for the child: got %v, want %v", name, isFound, tt.isFound)
		}
	}
}

func TestOnlyRecordedPipesAreOpened(t *testing.T) {
	stdin, _, stdinInode := newPipe(t)
	_, stdout, stdoutInode := newPipe(t)
	p, _ := heir{stdin: stdin, stdout: stdout}.start(t)
	const notOpened = -1
	for name, tt := range map[string]struct {
		files    [3]uint64
		fd, mode int
	}{
		"stdin":           {files: [3]uint64{0: stdinInode}, fd: 0, mode: unix.O_WRONLY},
		"stdout":          {files: [3]uint64{1: stdoutInode}, fd: 1, mode: unix.O_RDONLY},
		"a replaced pipe": {files: [3]uint64{1: stdinInode}, fd: 1, mode: notOpened},
		"a shared file":   {fd: 2, mode: notOpened},
	} {
		child, mode := Child{PID: p.PID, Files: tt.files}, notOpened
		if end := child.Open(tt.fd); end >= 0 {
			flags, _ := unix.FcntlInt(uintptr(end), unix.F_GETFL, 0)
			mode = flags & unix.O_ACCMODE
			unix.Close(end)
		}
		if mode != tt.mode {
			t.Errorf("%s: got the access mode %d, want %d", name, mode, tt.mode)
		}
	}
}

func TestOtherFileIsNoMarker(t *testing.T) {
	read, _, _ := newPipe(t)
	for want, file := range map[string]*os.File{"web": newMarker(t, "web"), "": read} {
		p, _ := heir{marker: file}.start(t)
		if got := Marker(p.PID); got != want {
			t.Errorf("got the marker %q, want %q", got, want)
		}
	}
}
