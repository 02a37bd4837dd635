package deploy

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/disk"
)

// This file detects disks that cannot be written, and lets a node keep working with such a disk.

const (
	// probeBytes is the size of the test file that must fit on a disk for the disk to count as writable.
	probeBytes = 16 << 10
	// maxUploadInMemory limits the size of an upload that is kept in memory because the disk cannot store it.
	maxUploadInMemory = 128 << 20
)

// isDiskError reports whether err means that a disk lacks blocks or inodes, is over its quota, or is read-only.
func isDiskError(err error) bool {
	return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) || errors.Is(err, unix.EROFS)
}

// probeDisks writes an unnamed file of the given size in each folder, and returns the first disk error. It ignores all
// other errors, such as that of a missing folder.
func probeDisks(size int, folders ...string) error {
	for _, folder := range folders {
		file, err := os.OpenFile(folder, os.O_WRONLY|unix.O_TMPFILE, 0o600)
		if err == nil {
			_, err = file.Write(make([]byte, size))
			file.Close()
		}
		if failed, ok := errors.AsType[*fs.PathError](err); ok && isDiskError(err) {
			return fmt.Errorf("the disk of %s cannot be written: %w", folder, failed.Err)
		}
	}
	return nil
}

// leastFreeBytes returns the free space on the fullest disk of the folders. It is 0 if one of them cannot be written.
func leastFreeBytes(folders []string) uint64 {
	var free []uint64
	for _, folder := range folders {
		var stat unix.Statfs_t
		if unix.Statfs(folder, &stat) == nil {
			free = append(free, stat.Bfree*uint64(stat.Bsize))
		}
	}
	if len(free) == 0 || probeDisks(probeBytes, folders...) != nil {
		return 0
	}
	return slices.Min(free)
}

// spool writes an upload to an unlinked file. If the disk cannot take it, the spool continues in memory, so that the
// node can still pass the upload to the others.
type spool struct {
	file *os.File
	size int64
	// diskErr is the reason why file is in memory, or nil.
	diskErr error
}

// newSpool returns an empty spool in a folder. The caller must close its file.
func newSpool(folder string) (*spool, error) {
	file, err := createUnlinked(folder)
	s := &spool{file: file}
	if isDiskError(err) {
		return s, s.moveToMemory(err)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// createUnlinked creates a file that disappears when it is closed, even if the daemon is killed.
func createUnlinked(folder string) (*os.File, error) {
	file, err := os.CreateTemp(folder, "upload-*.tmp")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// Write implements io.Writer.
func (s *spool) Write(p []byte) (int, error) {
	isTooLarge := s.size+int64(len(p)) > maxUploadInMemory
	n, err := 0, s.diskErr
	if s.diskErr == nil || !isTooLarge {
		n, err = s.file.Write(p)
	}
	switch {
	case isDiskError(err) && isTooLarge:
		return 0, fmt.Errorf("%w; %s, or deploy through another node", err, disk.Remedy(err.Error()))
	case isDiskError(err) && s.diskErr == nil:
		if err := s.moveToMemory(err); err != nil {
			return 0, err
		}
		return s.Write(p)
	}
	s.size += int64(n)
	return n, err
}

func (s *spool) moveToMemory(cause error) error {
	fd, err := unix.MemfdCreate("upload", unix.MFD_CLOEXEC)
	if err != nil {
		return cause
	}
	onDisk := s.file
	s.file = os.NewFile(uintptr(fd), "upload")
	s.diskErr = cause
	if onDisk == nil {
		return nil
	}
	defer onDisk.Close()
	_, err = io.Copy(s.file, io.NewSectionReader(onDisk, 0, s.size))
	return err
}
