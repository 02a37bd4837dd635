package leftover

import (
	"bytes"
	"encoding/json"
)

// postStopID is the ID of the lines about post_stop. No child has it.
const postStopID = -1

// SetPostStopDue records whether the post_stop command of a process still has to run. It does not wait for the disk.
func (f *File) SetPostStopDue(namespec string, due bool) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.postStops[namespec] == due:
	case due:
		f.postStops[namespec] = true
		f.append(record{ID: postStopID, PostStopDue: namespec})
	default:
		delete(f.postStops, namespec)
		f.append(record{ID: postStopID, PostStopDone: namespec})
	}
}

// IsPostStopDue reports whether this daemon or a killed one has started the process and not finished its post_stop.
func (f *File) IsPostStopDue(namespec string) bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.postStops[namespec]
}

// readPostStops returns the processes whose post_stop is due.
func readPostStops(data []byte) map[string]bool {
	due := map[string]bool{}
	for text := range bytes.Lines(data) {
		var l record
		if json.Unmarshal(text, &l) != nil {
			continue
		}
		if l.PostStopDue != "" {
			due[l.PostStopDue] = true
		}
		delete(due, l.PostStopDone)
	}
	return due
}
