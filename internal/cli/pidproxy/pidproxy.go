package pidproxy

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

	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

// usage is Supervisor's text for too few arguments.
const usage = `pidproxy -- run command and proxy signals to it via its pidfile.

This executable runs a command and then monitors a pidfile.  When this
executable receives a signal, it sends the same signal to the pid
in the pidfile.

Usage: %s <pidfile name> <command> [<cmdarg1> ...]

`

// Main runs the command in args, and forwards signals to the process whose pid is in the pid file. As in
// Supervisor, the exit status does not reflect that of the command. name is the program name for the usage
// text.
func Main(name string, args []string, stdout, stderr io.Writer) int {
	// Getopt stops at the pid file, so later flags are passed to the command.
	flags, words, err := cmdline.Getopt(args, subcommand.PIDProxy.AllFlags())
	switch {
	case len(flags) > 0:
		fmt.Fprint(stdout, subcommand.PIDProxy.Help())
		return 0
	case err != nil && len(args) >= 2:
		fmt.Fprintf(stderr, "Error: %v. See %s --help\n", err, name)
		return 2
	case len(words) < 2:
		fmt.Fprintf(stdout, usage, name)
		return 1
	}
	args = words
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGINT, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGQUIT)
	defer signal.Stop(signals)
	// The command is resolved against the working directory, not searched in PATH.
	path, err := filepath.Abs(args[1])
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
				fmt.Fprintf(stderr, "pidproxy: cannot forward the signal to pid %d: %v\n", pid, err)
				return 1
			}
			if sig == syscall.SIGTERM || sig == syscall.SIGINT || sig == syscall.SIGQUIT {
				return 0
			}
		}
	}
}

// readPID reads a pid file. It rejects 0 and negative numbers, for which kill would signal many processes.
func readPID(path string) (int, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return 0, err
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err == nil && pid <= 0 {
		err = errors.New("the pid is not a positive number")
	}
	return pid, err
}
