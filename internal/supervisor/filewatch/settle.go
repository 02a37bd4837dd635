package filewatch

import (
	"errors"
	"maps"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Editors, package managers and copy tools write in several steps, so a change is reported only when the files have
// stayed the same from one scan to the next.
const (
	// scanInterval is the least time between two scans of a task.
	scanInterval = time.Second
	// eventDelay is the least time between an event and its scan. Most writes have ended by then.
	eventDelay = 100 * time.Millisecond
	// maxWritePause is how long a file that is still open for writing must stay the same.
	maxWritePause = 10 * time.Second
	// maxWriteTime is the time after which a change is reported although the writes go on.
	maxWriteTime = 10 * time.Minute
)

// unsettledChange is a change whose writes may not have ended. The zero value means that there is none.
type unsettledChange struct {
	// files is the result of the latest scan.
	files Files
	// began is the time of the first scan that found a change, and lastWrite that of the first scan that found files.
	began, lastWrite time.Time
}

// observe records a scan that differs from the known state, and reports whether the writes have ended. isOpen is true
// if a changed file is open for writing.
func (c *unsettledChange) observe(files Files, isOpen bool, now time.Time) (hasSettled bool) {
	if c.began.IsZero() {
		*c = unsettledChange{files: files, began: now, lastWrite: now}
	}
	if !maps.Equal(files, c.files) {
		c.files = files
		c.lastWrite = now
	}
	pause := scanInterval
	if isOpen {
		pause = maxWritePause
	}
	return now.Sub(c.lastWrite) >= pause || now.Sub(c.began) >= maxWriteTime
}

// isOpenForWriting reports whether a process has a file open for writing, in which case the kernel refuses a read
// lease. It returns false if the daemon may not ask, because it is neither root nor the owner of the file.
func isOpenForWriting(path string) bool {
	f, err := safepath.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	if err == nil {
		// Close alone would keep the lease while a child that is being spawned shares the descriptor.
		_, _ = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK)
	}
	return errors.Is(err, unix.EAGAIN)
}
