package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config/locale"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// Children begin as those of Supervisor do: a broken pipe and a file at its limit are errors, not signals, no signal is blocked, and there is a
// locale.
func TestWhatChildrenInherit(t *testing.T) {
	h := daemontest.NewHost(t)
	show := "command=/bin/sh -c 'grep ^Sig[PBI] /proc/self/status; echo $LC_CTYPE; exec sleep 1000'\nstdout_logfile=@DIR@/"
	h.Write("conf", basics+"[program:direct]\n"+show+"direct\n[program:shim]\numask=027\n"+show+"shim\n")
	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		t.Setenv(name, "")
	}
	want := fmt.Sprintf("SigPnd:\t%016x\nSigBlk:\t%016[1]x\nSigIgn:\t%016x\n", 0, 0x1001000|ignoredByLibrary(t))
	if locale.Installed("C.UTF-8") {
		want += "C.UTF-8"
	}
	want += "\n"
	d := h.Start()
	for _, name := range []string{"direct", "shim"} {
		h.Until("the program has said what it has", func() bool { return strings.Count(h.Read(name), "\n") == 4 })
		if got := h.Read(name); got != want {
			t.Errorf("%s has\n%swanted\n%s", name, got, want)
		}
	}
	d.Stop()
}

// ignoredByLibrary returns the bit of signal 32, if this test was started without it: glibc keeps the signal for itself and has what make starts
// ignore it. It is inherited by all.
func ignoredByLibrary(t *testing.T) uint64 {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		t.Fatal(err)
	}
	ignored, err := strconv.ParseUint(string(regexp.MustCompile(`SigIgn:\t(\w+)`).FindSubmatch(status)[1]), 16, 64)
	if err != nil {
		t.Fatal(err)
	}
	return ignored & (1 << 31)
}
