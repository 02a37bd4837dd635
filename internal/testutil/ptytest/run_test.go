package ptytest

import (
	"os/exec"
	"testing"
)

func TestRunReturnsTheScreen(t *testing.T) {
	const script = `test -t 1 && test -t 2 && stty size <&2
printf '\033[31mred\033[0m\n\nworking\nstill working\r\033[2A\r\033[Jdone\n50%%\r\033[Kno newline'; exit 3`
	cmd := exec.Command("sh", "-c", script)
	screen, err := Run(t, cmd)
	if want := "24 120\nred\ndone\nno newline"; screen != want || cmd.ProcessState.ExitCode() != 3 {
		t.Errorf("got %q and the error %v, want %q and the status 3", screen, err, want)
	}
}
