package ptytest

import (
	"bufio"
	"io"
	"os/exec"
	"strings"
	"testing"
)

// Run runs a command whose standard output and standard error are a new terminal, and returns the text that remains on
// the screen. It does not wait for the processes that the command leaves in the background.
func Run(t testing.TB, cmd *exec.Cmd) (screen string, err error) {
	t.Helper()
	master, slave := Open(t)
	defer slave.Close()
	setWidth(t, slave, manualWidth)
	// A background process may keep the terminal open, so a mark ends the output.
	const endMark = "\x00end of the command\x00\n"
	written := make(chan string, 1)
	go func() {
		defer master.Close()
		var text strings.Builder
		reader := bufio.NewReader(master)
		for isComplete := false; !isComplete; {
			line, err := reader.ReadString('\n')
			line, hasMark := strings.CutSuffix(strings.Replace(line, "\r\n", "\n", 1), endMark)
			text.WriteString(line)
			isComplete = hasMark || err != nil
		}
		written <- text.String()
		_, _ = io.Copy(io.Discard, reader) // The read fails when the last process has closed the terminal.
	}()
	cmd.Env = append(cmd.Environ(), "TERM=xterm")
	cmd.Stdout = slave
	cmd.Stderr = slave
	failure := cmd.Run()
	if _, err := slave.WriteString(endMark); err != nil {
		return "", err
	}
	return render(<-written), failure
}

// manualWidth is the number of columns of the terminal of Run. It is the width of the manual's pages.
const manualWidth = 120
