package logfile

import (
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
)

// Disks bounds how many threads wait for a disk. Each write that does not come back holds one, and Go ends a process that has 10,000. The writes beyond that wait
// without a thread. A disk that answers never has so many.
type Disks struct {
	mu      sync.Mutex
	devices map[uint64]*disk
	folders map[string]*disk // where logs were opened
}

// maxThreads is how many threads may wait for one disk.
const maxThreads = 100

// disk counts the threads that may be waiting for it. Nil is one without a bound.
type disk struct {
	busy    atomic.Int32
	waiting atomic.Int32 // without a thread
	mu      sync.Mutex
	left    sync.Cond // signalled when one has left while others wait
}

func (d *disk) enter() *disk {
	if d != nil && !d.try() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.waiting.Add(1)
		defer d.waiting.Add(-1)
		for !d.try() {
			d.left.Wait()
		}
	}
	return d
}

func (d *disk) try() bool {
	if d.busy.Add(1) <= maxThreads {
		return true
	}
	d.busy.Add(-1)
	return false
}

func (d *disk) leave() {
	if d == nil {
		return
	}
	d.busy.Add(-1)
	if d.waiting.Load() > 0 {
		d.mu.Lock() // whoever has just found no room waits by then
		defer d.mu.Unlock()
		d.left.Signal()
	}
}

// NewDisks returns the disks of the logs of a daemon.
func NewDisks() *Disks { return &Disks{devices: map[uint64]*disk{}, folders: map[string]*disk{}} }

// Open is New for a log that shares its disk with others, and whose new files are to have a certain owner or certain permissions. Nil has no bound.
func (d *Disks) Open(access Access, path string, maxBytes int64, backups int) (*Writer, error) {
	w := &Writer{path: path, maxBytes: maxBytes, backups: backups, access: access, disks: d, write: (*os.File).Write}
	defer d.before(path).enter().leave()
	if err := w.open(); err != nil {
		return nil, err
	}
	return w, nil
}

// before returns the disk of a log that is not open: that of the last one in its folder.
func (d *Disks) before(path string) *disk {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return known(d.folders, filepath.Dir(path))
}

// of returns the disk of an open log.
func (d *Disks) of(path string, info os.FileInfo) *disk {
	if d == nil || !info.Mode().IsRegular() {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	on := known(d.devices, uint64(info.Sys().(*syscall.Stat_t).Dev))
	d.folders[filepath.Dir(path)] = on
	return on
}

func known[K comparable](disks map[K]*disk, key K) *disk {
	if disks[key] == nil {
		d := &disk{}
		d.left.L = &d.mu
		disks[key] = d
	}
	return disks[key]
}
