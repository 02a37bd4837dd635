package state

import (
	"crypto/rand"
	"io"
	"os"
)

// reserveFile occupies reserveBytes of the folder, for the few writes that must succeed on a full disk.
const (
	reserveFile  = "reserve.tmp"
	reserveBytes = 256 << 10
)

// FillReserve occupies disk space for FreeReserve, with data that no file system can compress. A full disk leaves the
// reserve smaller, until the next call.
func (f *Folder) FillReserve() {
	if f.Claim() != nil {
		return
	}
	file, err := os.OpenFile(f.Path(reserveFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return
	}
	defer file.Close()
	if size, err := file.Seek(0, io.SeekEnd); err == nil && size < reserveBytes {
		_, _ = io.CopyN(file, rand.Reader, reserveBytes-size)
	}
}

// FreeReserve frees the space that FillReserve has occupied, and reports whether there was a reserve.
func (f *Folder) FreeReserve() bool { return f.Claim() == nil && os.Remove(f.Path(reserveFile)) == nil }
