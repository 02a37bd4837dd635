package snapshot

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// maxIndexInMemory suffices for about 80 GB in small files, and for far more in large ones.
const maxIndexInMemory = 256 << 20

// A tempIndex writes the temporary file of an index. If the disk is full, it continues in memory, so that data can still
// be sent away from that disk. The caller must close file, which a write may replace.
type tempIndex struct {
	file *os.File
	size int64
	// diskErr is the reason why file is in memory, or nil.
	diskErr error
}

func newTempIndex(dir string) (*tempIndex, error) {
	file, err := createTemp(dir)
	t := &tempIndex{file: file}
	if IsNoSpace(err) {
		err = t.moveToMemory(err)
	}
	return t, err
}

// Write implements io.Writer.
func (t *tempIndex) Write(p []byte) (int, error) {
	if t.diskErr != nil && t.size > maxIndexInMemory {
		return 0, t.diskErr
	}
	n, err := t.file.Write(p)
	if IsNoSpace(err) && t.diskErr == nil && t.size <= maxIndexInMemory {
		if err := t.moveToMemory(err); err != nil {
			return 0, err
		}
		n, err = t.file.Write(p)
	}
	t.size += int64(n)
	return n, err
}

func (t *tempIndex) moveToMemory(cause error) error {
	fd, err := unix.MemfdCreate("index", unix.MFD_CLOEXEC)
	if err != nil {
		return cause
	}
	onDisk := t.file
	t.file, t.diskErr = os.NewFile(uintptr(fd), "index"), cause
	if onDisk == nil {
		return nil
	}
	defer onDisk.Close()
	_, err = io.Copy(t.file, io.NewSectionReader(onDisk, 0, t.size))
	return err
}
