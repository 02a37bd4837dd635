package supervisor

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// maxPIDLength is an upper bound for the number of characters in a pid file.
const maxPIDLength = 12

// WritePIDFile writes the pid of this process and a newline to path, as supervisord does. A concurrent reader
// always finds a pid: a correct file is left alone, and any other is overwritten with a single write. The file
// is not replaced by a rename, because the daemon may lack write permission for the directory.
func WritePIDFile(path string) error {
	text := fmt.Appendln(nil, os.Getpid())
	// longer records whether the existing file is longer than the new text.
	longer := false
	if info, err := safepath.Stat(path); err == nil && info.Mode().IsRegular() {
		longer = info.Size() > int64(len(text))
		if !longer && startsWith(path, text) {
			return nil
		}
	}
	file, err := safepath.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NONBLOCK, 0o644)
	if err == nil {
		if longer {
			_, err = fmt.Fprintf(file, "%-*s", maxPIDLength, text)
			err = errors.Join(err, file.Truncate(int64(len(text))))
		} else {
			_, err = file.Write(text)
		}
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("could not write pidfile %s: %w; choose another path with [supervisord] pidfile=", path, err)
	}
	return nil
}

// startsWith reports whether a regular file begins with a text.
func startsWith(path string, text []byte) bool {
	file, _, err := safepath.OpenRegular(path)
	if err != nil {
		return false
	}
	defer file.Close()
	head := make([]byte, len(text))
	_, err = io.ReadFull(file, head)
	return err == nil && bytes.Equal(head, text)
}

// MaintainPIDFile refreshes the modification time of the pid file, so that cleaners of temporary files keep it.
// If the file has been removed, it writes the file again and returns true.
func MaintainPIDFile(path string) (again bool) {
	if path == "" {
		return false
	}
	info, err := os.Stat(path)
	if err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > listener.MaxFileAge {
		// If this fails, a cleaner may remove the file, and a later call recreates it.
		_ = safepath.Touch(path, time.Now())
	}
	return errors.Is(err, fs.ErrNotExist) && WritePIDFile(path) == nil
}
