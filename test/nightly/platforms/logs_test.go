package platforms

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// countQuickly plays "count". It writes the numbers from 0 on, one each millisecond, until it gets input. Its last
// line has the word "end", the count of numbers, and the largest size that its pipe had.
func countQuickly([]string) {
	input := make(chan struct{})
	go func() {
		os.Stdin.Read(make([]byte, 1))
		close(input)
	}()
	largest := 0
	for n, tick := 0, time.Tick(time.Millisecond); ; n++ {
		select {
		case <-tick:
			fmt.Println(n)
			size, _ := unix.FcntlInt(1, unix.F_GETPIPE_SZ, 0)
			largest = max(largest, size)
		case <-input:
			fmt.Println("end", n, largest)
			fakeprog.Idle()
		}
	}
}

// The log of a fast program has each line once and in order, also after an upgrade in place and when the program falls
// silent. The size of the pipe shows whether the daemon has copied batches, which depends on the kernel and the load.
func TestFastLogging(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	h := newHost(t, "[program:a]\ncommand="+self+" play count\nstartsecs=0\nstdout_logfile=@DIR@/a.log\n")
	d := h.Start()
	awaitMore := func() {
		want := strings.Count(h.Read("a.log"), "\n") + 400
		h.Until("the log grows", func() bool { return strings.Count(h.Read("a.log"), "\n") >= want })
	}
	awaitMore()
	// On an emulated processor, the logging can leave the new binary too little time to answer before an upgrade.
	if !*isVirtual {
		upgrade(t, h)
	}
	awaitMore()
	h.MustCall(nil, "supervisor.sendProcessStdin", "a", "\n")
	h.Until("the log has the last line", func() bool { return strings.Contains(h.Read("a.log"), "end") })

	numbers, end, _ := strings.Cut(awaitLine(h, "a.log"), "end ")
	count, pipeSize, _ := strings.Cut(end, " ")
	lines := strings.Fields(numbers)
	for n, line := range lines {
		if line != strconv.Itoa(n) {
			t.Fatalf("line %d is %q", n, line)
		}
	}
	if strconv.Itoa(len(lines)) != count {
		t.Errorf("the log has %d lines, want %s", len(lines), count)
	}
	t.Logf("the pipe held up to %s bytes; 1 MiB or more means batches", pipeSize)
	d.Stop()
}
