package leftover

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// The file also lists the stops that hold until the daemon ends, so that a crash forgets none. The next daemon takes
// them over only if this one was killed before anyone asked it to end, and if both run under the same process 1. A
// restarted container has the boot ID of its host, and may even get the number of its former PID namespace.

// stopID is the ID of the lines about stops. No child has it.
const stopID = -2

// stops holds what the lines about stops add up to.
type stops struct {
	// names is the set of the stopped processes. It may also have allProcesses.
	names map[string]bool
	// managed is the cluster's encoding of the stops of managed processes, or nil.
	managed json.RawMessage
	// isInherited is true if the daemon continues the stops of a killed one.
	isInherited bool
	// hasEnded is true once the daemon was asked to end.
	hasEnded bool
}

// allProcesses stands for a "stop all" that no start has followed. It is no valid namespec.
const allProcesses = "*"

// readInitStart returns the start time of process 1, or "" if this process may not see it.
func readInitStart() string {
	stat, err := readStat(1)
	if err != nil {
		return ""
	}
	return strconv.FormatUint(stat.StartTicks, 10)
}

// inheritStops returns the stops with which a daemon begins. data is the file of the former daemon.
func inheritStops(data []byte, former, self record) stops {
	fresh := stops{names: map[string]bool{}}
	isSameProcess := former.PID == self.PID && former.Started == self.Started
	if isSameProcess || former.InitStarted == "" || former.InitStarted != self.InitStarted {
		return fresh
	}
	kept := stops{names: map[string]bool{}, isInherited: true}
	for text := range bytes.Lines(data) {
		var l record
		if json.Unmarshal(text, &l) != nil || l.ID != stopID {
			continue
		}
		switch {
		case l.HasDaemonEnded:
			return fresh
		case l.Stopped != "":
			kept.names[l.Stopped] = true
		case l.Unstopped != "":
			delete(kept.names, l.Unstopped)
		default:
			kept.managed = l.ManagedStops
		}
	}
	return kept
}

// records returns the lines of a new file.
func (s *stops) records() (lines []record) {
	if s.hasEnded {
		return []record{{ID: stopID, HasDaemonEnded: true}}
	}
	for _, name := range slices.Sorted(maps.Keys(s.names)) {
		lines = append(lines, record{ID: stopID, Stopped: name})
	}
	if s.managed != nil {
		lines = append(lines, record{ID: stopID, ManagedStops: s.managed})
	}
	return lines
}

// matterToNextDaemon reports whether the file must stay although its daemon closes it, as in an upgrade or after a
// failed start.
func (s *stops) matterToNextDaemon() bool {
	return !s.hasEnded && len(s.records()) > 0
}

// FollowsKill reports whether this daemon continues the stops of a daemon that was killed.
func (f *File) FollowsKill() bool {
	return f != nil && f.stops.isInherited // Only Open writes the field.
}

// IsStopped reports whether a stop of the process is recorded.
func (f *File) IsStopped(namespec string) bool {
	if f == nil {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.stops.names[namespec]
}

// SetStopped records whether a process must stay stopped after a crash. It does not wait for the disk; see AwaitWrites.
func (f *File) SetStopped(namespec string, isStopped bool) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.stops.hasEnded || f.stops.names[namespec] == isStopped:
	case isStopped:
		f.stops.names[namespec] = true
		f.append(record{ID: stopID, Stopped: namespec})
	default:
		delete(f.stops.names, namespec)
		f.append(record{ID: stopID, Unstopped: namespec})
	}
}

// HoldsStopOfAll returns the last value of SetStopOfAll.
func (f *File) HoldsStopOfAll() bool { return f.IsStopped(allProcesses) }

// SetStopOfAll is like SetStopped for a "stop all" that no start has followed.
func (f *File) SetStopOfAll(holds bool) { f.SetStopped(allProcesses, holds) }

// ManagedStops returns the last value of SetManagedStops.
func (f *File) ManagedStops() json.RawMessage {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.stops.managed
}

// SetManagedStops records the stops of managed processes, which only the cluster can read, or nil if there are none.
// If they have changed, it waits like AwaitWrites.
func (f *File) SetManagedStops(encoded json.RawMessage) {
	if f == nil {
		return
	}
	f.mu.Lock()
	if f.stops.hasEnded || bytes.Equal(f.stops.managed, encoded) {
		f.mu.Unlock()
		return
	}
	f.stops.managed = encoded
	f.append(record{ID: stopID, ManagedStops: encoded})
	f.unlockAndAwait()
}

// EndStops records that the daemon was asked to end, so that the next one begins without stops even if this one is
// killed during its shutdown. It waits like AwaitWrites.
func (f *File) EndStops() {
	if f == nil {
		return
	}
	f.mu.Lock()
	f.stops.hasEnded = true
	f.append(record{ID: stopID, HasDaemonEnded: true})
	f.unlockAndAwait()
}

// AwaitWrites waits until the records so far would survive the death of the daemon. It gives up after half a second,
// and does not wait at all for a disk that is known to hang.
func (f *File) AwaitWrites() {
	if f == nil {
		return
	}
	f.mu.Lock()
	f.unlockAndAwait()
}
