package fakeprog

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
)

// reportEnvironment plays "env FILE". It writes its open descriptors and its environment to FILE, and then idles.
func reportEnvironment(args []string) {
	var report strings.Builder
	fds, _ := os.ReadDir("/proc/self/fd")
	for _, fd := range fds {
		target, _ := os.Readlink("/proc/self/fd/" + fd.Name())
		fmt.Fprintln(&report, "fd", fd.Name(), target)
	}
	for _, entry := range os.Environ() {
		fmt.Fprintln(&report, entry)
	}
	writeAtomically(args[0], report.String())
	Idle()
}

// leaveOrphan plays "orphan FILE". It starts an idle child, writes the child's pid to FILE, and exits.
func leaveOrphan(args []string) {
	self, _ := os.Executable()
	cmd := exec.Command(self, "play", "idle")
	check(cmd.Start())
	writeAtomically(args[0], strconv.Itoa(cmd.Process.Pid))
}

// eatMemory plays "eat". It allocates up to 4 GiB, one MiB at a time.
func eatMemory([]string) {
	var eaten [][]byte
	for range 4096 {
		eaten = append(eaten, bytes.Repeat([]byte{1}, 1<<20))
	}
	runtime.KeepAlive(eaten)
}

// holdMemory plays "hold MIB". It keeps that much memory in use until its input ends.
func holdMemory(args []string) {
	held := bytes.Repeat([]byte{1}, number(args[0])<<20)
	io.Copy(io.Discard, os.Stdin)
	runtime.KeepAlive(held)
}

// exit plays "exit STATUS".
func exit(args []string) { os.Exit(number(args[0])) }
