package leftover

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// append queues a line for the file; mu is held. After a failed write, the next line or Retry writes the file anew.
func (f *File) append(l line) {
	text, _ := json.Marshal(l) // it has nothing that JSON does not know
	f.lines = append(append(f.lines, text...), '\n')
	if len(f.lines) > slack { // the disk stands still
		f.lines = []byte("\n")
		f.size = 0
	}
	f.write()
}

// write has a goroutine write what there is to be written; mu is held.
func (f *File) write() {
	if !f.writing {
		f.writing = true
		go f.run()
	}
}

// written returns a latch that opens when there is nothing left to write, nil if there is nothing; mu is held.
func (f *File) written() *latch.Latch {
	if !f.writing {
		return nil
	}
	l := f.latches.Get()
	f.waiting = append(f.waiting, l)
	return l
}

// unlockAndAwait releases mu, and waits a moment until all has been written. On a disk that stands still only the first one does.
func (f *File) unlockAndAwait() {
	var written *latch.Latch
	if !f.late {
		written = f.written()
	}
	f.mu.Unlock()
	if written == nil || written.Wait(moment) {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.writing && !f.late {
		f.late = true
		f.log.Warn("children are not written down: if the daemon is killed, the next one will not find them", "error",
			f.path+" does not answer")
	}
}

// run writes until there is nothing left.
func (f *File) run() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for begin := true; begin || len(f.lines) > 0; begin = false {
		text := f.lines
		anew := f.size == 0 || f.size >= f.limit
		f.lines = nil
		if anew {
			text = f.all()
		}
		f.mu.Unlock()
		size, err := f.put(text, anew)
		f.mu.Lock()
		switch {
		case err != nil:
			f.size = 0
			if !f.failed {
				f.log.Warn("children are not written down: if the daemon is killed, the next one will not find them",
					"error", err)
			}
		case anew:
			f.size, f.limit = size, 2*size+slack
		default:
			f.size += size
		}
		f.failed = err != nil
	}
	for _, l := range f.waiting {
		l.Open()
	}
	f.writing = false
	f.waiting = f.waiting[:0]
	f.late = false
}

func (f *File) put(text []byte, anew bool) (size int64, err error) {
	if anew {
		return f.renew(text)
	}
	n, err := f.file.Write(text)
	return int64(n), err
}

// all returns the text of a file that tells of those who live; mu is held.
func (f *File) all() []byte {
	var text bytes.Buffer
	out := json.NewEncoder(&text)
	add := func(l line) { _ = out.Encode(l) } // it has nothing that JSON does not know
	add(f.self)
	for _, id := range slices.Sorted(maps.Keys(f.starting)) {
		add(line{ID: id, Child: f.starting[id]})
	}
	for _, pid := range slices.Sorted(maps.Keys(f.running)) {
		add(line{Child: f.running[pid]})
	}
	for _, namespec := range slices.Sorted(maps.Keys(f.postStops)) {
		add(line{ID: postStopID, PostStopDue: namespec})
	}
	return text.Bytes()
}

// renew replaces the file by one with this text.
func (f *File) renew(text []byte) (size int64, err error) {
	temp := f.path + ".tmp"
	file, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND, 0o600)
	if err != nil {
		return 0, err
	}
	if _, err = file.Write(text); err == nil {
		err = os.Rename(temp, f.path)
	}
	if err != nil {
		file.Close()
		os.Remove(temp) // it may hold the last room of a full disk
		return 0, err
	}
	if f.file != nil {
		f.file.Close()
	}
	f.file = file
	return int64(len(text)), nil
}
