package child

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// TestMain lets the test binary also act as the child that tests start, and as the exec shim.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == ShimCommand {
		ExecShim(os.Args[2:])
	}
	fakeprog.Dispatch(map[string]fakeprog.Role{
		"facts": func(args []string) {
			report(args)
			fakeprog.Idle()
		},
		"pause":    pauseForever,
		"parent":   startGrandchild,
		"upgrade":  func(args []string) { upgrade("upgrade", args[0]) },
		"upgraded": func(args []string) { upgrade("upgraded", args[0]) },
		"notify":   func(args []string) { sayTo(args[0], args[1]) },
	})
	os.Exit(m.Run())
}

// facts is what a child reports about its own process attributes.
type facts struct {
	Args   []string
	Env    []string
	Dir    string
	Umask  int
	PGID   int
	PID    int
	UID    int
	GID    int
	Groups []int
}

func report(args []string) {
	var f facts
	f.Args, f.Env = args, os.Environ()
	f.Dir, _ = os.Getwd()
	f.Umask = syscall.Umask(0)
	f.PGID, f.PID, f.UID, f.GID = syscall.Getpgrp(), os.Getpid(), os.Getuid(), os.Getgid()
	f.Groups, _ = os.Getgroups()
	json.NewEncoder(os.Stdout).Encode(f)
}

func startGrandchild(args []string) {
	self, _ := os.Executable()
	p, err := os.StartProcess(self, append([]string{self, "play"}, args...), &os.ProcAttr{
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
	})
	if err != nil {
		panic(err)
	}
	fmt.Println("grandchild", p.Pid)
	bufio.NewReader(os.Stdin).ReadString('\n')
}
