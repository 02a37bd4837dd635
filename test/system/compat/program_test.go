package compat

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// program is a run of a daemon or a shell.
type program struct {
	process        *os.Process
	stdout, stderr bytes.Buffer
	status         syscall.WaitStatus
	exited         chan struct{} // closed at the end, after which output and status may be read
}

// launch starts a program in the directory of the side, in an environment that is the same everywhere.
func (s *side) launch(stdin, path string, args ...string) (*program, error) {
	cmd := exec.Command(path, args...)
	cmd.Dir = s.dir
	cmd.Env = []string{"PATH=/usr/local/bin:/usr/bin:/bin", "HOME=" + s.dir, "LANG=C.UTF-8", "TZ=UTC", "PEER=yes"}
	cmd.Env = append(cmd.Env, s.host.Tag)
	cmd.Stdin = strings.NewReader(stdin)
	cmd.WaitDelay = time.Second
	p := &program{exited: make(chan struct{})}
	if s.forks != nil {
		return p, p.fork(s.forks, cmd)
	}
	cmd.Stdout, cmd.Stderr = &p.stdout, &p.stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	started := s.host.Launch(cmd)
	p.process = cmd.Process
	go func() {
		<-started.Done()
		p.status = cmd.ProcessState.Sys().(syscall.WaitStatus)
		close(p.exited)
	}()
	return p, nil
}

// finish runs a program to its end and returns its output and exit code.
func (s *side) finish(stdin, path string, args ...string) (string, error) {
	p, err := s.launch(stdin, path, args...)
	if err != nil {
		return "", err
	}
	timer := time.AfterFunc(patience, func() { p.process.Kill() })
	<-p.exited
	text := p.stdout.String()
	if errors := p.stderr.String(); errors != "" {
		text = closed(text) + "stderr: " + errors
	}
	if !timer.Stop() {
		return text, errors.New("it does not end")
	}
	return closed(text) + p.ended(), nil
}

// ended describes how a program ended.
func (p *program) ended() string {
	if p.status.Signaled() {
		return fmt.Sprintf("signal: %v\n", p.status.Signal())
	}
	return fmt.Sprintf("exit %d\n", p.status.ExitStatus())
}
