package daemon

import (
	"bufio"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// A start counts as over when no process has changed for quietTime, or after startLimit: some programs never come to rest.
const (
	quietTime  = time.Second
	startLimit = time.Minute
)

// settler gives memory back when the start of a session is over: reading the configuration and starting programs need several times of
// what watching them takes.
type settler struct {
	timer *time.Timer
	over  atomic.Bool
	limit time.Time
}

func newSettler(g *governor) *settler {
	s := &settler{limit: time.Now().Add(startLimit)}
	s.timer = time.AfterFunc(quietTime, func() {
		s.over.Store(true)
		paceCollections()   // not during the start: more garbage between its objects would keep more pages in use
		code := codePages() // before the rest, as the search needs memory and code too
		returnMemory()
		// The governor and its new goroutine act now, or they would bring dropped pages back.
		g.expectRest()
		runtime.Gosched()
		dropPages(code)
	})
	return s
}

// returnMemory gives all free memory to the system. It collects twice, because a buffer in a sync.Pool survives one collection.
func returnMemory() {
	runtime.GC()
	debug.FreeOSMemory()
}

// heard says that the start goes on. It never waits.
func (s *settler) heard() {
	if left := time.Until(s.limit); left > 0 && !s.over.Load() {
		s.timer.Reset(min(quietTime, left))
	}
}

// stop ends it, whether the start is over or not.
func (s *settler) stop() {
	if s != nil {
		s.timer.Stop()
	}
}

// mapping is a range of addresses.
type mapping struct{ begin, end uintptr }

// codePages returns where the program's file is in memory, as it is on the disk. After an error there is nothing.
func codePages() (all []mapping) {
	self, err := os.Readlink("/proc/self/exe")
	if err != nil {
		return nil
	}
	maps, err := os.Open("/proc/self/smaps")
	if err != nil {
		return nil
	}
	defer maps.Close()
	var m mapping
	readOnly := false
	for lines := bufio.NewScanner(maps); lines.Scan(); {
		switch fields := strings.Fields(lines.Text()); {
		case !strings.HasSuffix(fields[0], ":"): // the next mapping
			_, err := fmt.Sscanf(fields[0], "%x-%x", &m.begin, &m.end)
			readOnly = err == nil && fields[1][1] == '-' && strings.HasSuffix(lines.Text(), self)
		case fields[0] == "Anonymous:" && fields[1] == "0" && readOnly:
			// A build with -buildmode=pie has pages that the linker has written before they became read-only: they are not in the file.
			all = append(all, m)
		}
	}
	return all
}

// dropPages lets go of pages of a file. What is needed again comes back from the cache of the kernel, at a fault each; most of it was needed once.
func dropPages(all []mapping) {
	for _, m := range all {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, m.begin, m.end-m.begin, unix.MADV_DONTNEED) // an error leaves them as they are
	}
}
