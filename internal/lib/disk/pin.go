package disk

import (
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// systemd-tmpfiles holds an exclusive lock while it examines a directory, so Pin retries for up to pinTimeout.
const (
	pinTimeout = time.Second
	pinRetry   = 10 * time.Millisecond
)

// Pin protects a directory and its content from systemd-tmpfiles, which removes old files from /tmp and /var/tmp but
// skips a directory with a BSD lock. The protection ends when the caller closes the result or executes another binary.
func Pin(path string) (*os.File, error) {
	dir, err := safepath.OpenDir(path)
	if err != nil {
		return nil, err
	}
	for deadline := time.Now().Add(pinTimeout); ; time.Sleep(pinRetry) {
		err := syscall.Flock(int(dir.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
		if err == nil {
			return dir, nil
		}
		if err != syscall.EWOULDBLOCK || time.Now().After(deadline) {
			dir.Close()
			return nil, &fs.PathError{Op: "flock", Path: path, Err: err}
		}
	}
}
