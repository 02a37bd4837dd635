package compat

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"time"
)

// startForks starts testdata/forks.py, which runs the programs of Supervisor, and returns the address of its socket.
func startForks(t *testing.T) *net.UnixAddr {
	address := &net.UnixAddr{Name: filepath.Join(t.TempDir(), "forks"), Net: "unix"}
	listener, err := net.ListenUnix("unix", address)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	listener.SetUnlinkOnClose(false)
	socket, err := listener.File()
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	cmd := exec.Command("/usr/bin/python3", "testdata/forks.py")
	cmd.Env = []string{"LANG=C.UTF-8", "TZ=UTC"}
	cmd.Stderr, cmd.ExtraFiles = os.Stderr, []*os.File{socket}
	stdin, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stdin.Close()
		cmd.Wait()
	})
	return address
}

// fork has the process behind address run what cmd describes.
func (p *program) fork(address *net.UnixAddr, cmd *exec.Cmd) error {
	conn, err := net.DialUnix("unix", nil, address)
	if err != nil {
		return err
	}
	var ours, theirs [3]*os.File
	for i := range ours {
		if ours[i], theirs[i], err = os.Pipe(); err != nil {
			return err
		}
	}
	ours[0], theirs[0] = theirs[0], ours[0]
	io.Copy(ours[0], cmd.Stdin)
	ours[0].Close()
	request, err := json.Marshal(map[string]any{"args": cmd.Args, "dir": cmd.Dir, "env": cmd.Env})
	if err != nil {
		return err
	}
	files := syscall.UnixRights(int(theirs[0].Fd()), int(theirs[1].Fd()), int(theirs[2].Fd()))
	_, _, err = conn.WriteMsgUnix(request, files, nil)
	for _, file := range theirs {
		file.Close()
	}
	answer, pid := bufio.NewReader(conn), 0
	if err == nil {
		_, err = fmt.Fscanln(answer, &pid)
	}
	if err != nil {
		return fmt.Errorf("fork %v: %w", cmd.Args, err)
	}
	p.process, err = os.FindProcess(pid)
	var outputs sync.WaitGroup
	outputs.Go(func() { io.Copy(&p.stdout, ours[1]) })
	outputs.Go(func() { io.Copy(&p.stderr, ours[2]) })
	go func() {
		defer close(p.exited)
		fmt.Fscanln(answer, &p.status)
		conn.Close()
		for _, output := range ours[1:] {
			output.SetReadDeadline(time.Now().Add(cmd.WaitDelay)) // a process in the background may keep it open
		}
		outputs.Wait()
		ours[1].Close()
		ours[2].Close()
	}()
	return err
}
