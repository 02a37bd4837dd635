package logfile

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/recent"
)

// Disks limits the number of threads that block on each disk. Every blocked write occupies a thread, and the Go
// runtime aborts a process at 10,000 threads. Writes beyond the limit wait without a thread. A healthy disk
// never reaches the limit.
type Disks struct {
	mu      sync.Mutex
	devices map[uint64]*disk
	// folders maps each directory in which a log was opened to its disk.
	folders recent.Map[string, *disk]
}

// maxThreads is how many threads may wait for one disk.
const maxThreads = 100

// disk is a semaphore for the threads that do I/O on one device. A nil disk has no limit.
type disk struct {
	busy atomic.Int32
	// waiting counts the goroutines that wait for a free slot.
	waiting atomic.Int32
	mu      sync.Mutex
	// slotFreed is signalled when a slot is released while goroutines are waiting.
	slotFreed sync.Cond
}

func (d *disk) acquire() *disk {
	if d != nil && !d.tryAcquire() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.waiting.Add(1)
		defer d.waiting.Add(-1)
		for !d.tryAcquire() {
			d.slotFreed.Wait()
		}
	}
	return d
}

func (d *disk) tryAcquire() bool {
	if d.busy.Add(1) <= maxThreads {
		return true
	}
	d.busy.Add(-1)
	return false
}

func (d *disk) release() {
	if d == nil {
		return
	}
	d.busy.Add(-1)
	if d.waiting.Load() > 0 {
		// Taking the lock ensures that a goroutine that just found no free slot is already in Wait.
		d.mu.Lock()
		defer d.mu.Unlock()
		d.slotFreed.Signal()
	}
}

// NewDisks returns an empty Disks. All logs of a daemon share it.
func NewDisks() *Disks { return &Disks{devices: map[uint64]*disk{}} }

// Open is like New, but applies the per-disk thread limit and gives new files the owner and permissions in
// access. If d is nil, there is no limit.
func (d *Disks) Open(access Access, path string, maxBytes int64, backups int) (*Writer, error) {
	w := &Writer{path: path, maxBytes: maxBytes, backups: backups, access: access, disks: d, write: (*os.File).Write}
	on := d.diskForPath(path).acquire()
	w.leave()
	defer w.unlock(on)
	if err := w.open(); err != nil {
		w.leave()
		if w.file != nil {
			w.closeFile()
		}
		return nil, err
	}
	return w, nil
}

// diskForPath guesses the disk of a log that is not open yet, from the last log opened in the same directory.
func (d *Disks) diskForPath(path string) *disk {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	on := d.folders.Get(filepath.Dir(path))
	if on == nil {
		on = newDisk()
		d.folders.Store(filepath.Dir(path), on)
	}
	return on
}

// diskForFile returns the disk of an open log file.
func (d *Disks) diskForFile(path string, info os.FileInfo) *disk {
	if d == nil || !info.Mode().IsRegular() {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	device := uint64(info.Sys().(*syscall.Stat_t).Dev)
	if d.devices[device] == nil {
		d.devices[device] = newDisk()
	}
	d.folders.Store(filepath.Dir(path), d.devices[device])
	return d.devices[device]
}

func newDisk() *disk {
	d := &disk{}
	d.slotFreed.L = &d.mu
	return d
}
