package app

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/config"
)

// echoSampleConf is Supervisor's echo_supervisord_conf.
func echoSampleConf(args []string, stdout, stderr io.Writer) int {
	if status, isDone := answerArguments("echo_supervisord_conf", args, stdout, stderr); isDone {
		return status
	}
	if _, err := io.WriteString(stdout, config.Sample()); err != nil {
		return 1
	}
	return 0
}

const pidproxyUsage = `pidproxy -- run command and proxy signals to it via its pidfile.

This executable runs a command and then monitors a pidfile.  When this
executable receives a signal, it sends the same signal to the pid
in the pidfile.

Usage: %s <pidfile name> <command> [<cmdarg1> ...]

`

// pidproxy is Supervisor's program of that name: it runs a command that leaves the foreground to another process, and sends the signals it gets
// to the process that the pidfile names. Its exit status does not tell that of the command, as there. name is how it was called.
func pidproxy(name string, args []string, stdout, stderr io.Writer) int {
	flags, words, err := config.Getopt(args, helpFlags) // the words after the pidfile belong to the command
	switch {
	case len(flags) > 0:
		fmt.Fprintf(stdout, pidproxyUsage, name)
		return 0
	case err != nil && len(args) >= 2:
		fmt.Fprintf(stderr, "Error: %v. See %s --help\n", err, name)
		return 2
	case len(words) < 2:
		fmt.Fprintf(stdout, pidproxyUsage, name)
		return 1
	}
	args = words
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGQUIT)
	defer signal.Stop(signals)
	path, err := filepath.Abs(args[1]) // PATH is not searched
	if err != nil {
		fmt.Fprintln(stderr, "pidproxy:", err)
		return 1
	}
	cmd := exec.Cmd{Path: path, Args: args[1:], Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	if err := cmd.Start(); err != nil {
		fmt.Fprintln(stderr, "pidproxy:", err)
		return 1
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = cmd.Wait()
	}()
	for {
		select {
		case <-ended:
			return 0
		case sig := <-signals:
			pid, err := readPID(args[0])
			if err != nil {
				fmt.Fprintf(stdout, "Can't read child pidfile %s!\n", args[0])
				continue
			}
			if err := syscall.Kill(pid, sig.(syscall.Signal)); err != nil {
				fmt.Fprintf(stderr, "pidproxy: signal %d: %v\n", pid, err)
				return 1
			}
			if sig == syscall.SIGTERM || sig == syscall.SIGINT || sig == syscall.SIGQUIT {
				return 0
			}
		}
	}
}

// readPID reads a pidfile. 0 and negative numbers are no process but groups, up to all that there are.
func readPID(path string) (int, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err == nil && pid <= 0 {
		err = errors.New("no process has that number")
	}
	return pid, err
}
