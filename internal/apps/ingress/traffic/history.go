package traffic

import (
	"maps"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	historyMinutes = 60
	slotsPerMinute = int(time.Minute / slotLength)
)

// A history has the counts of a program's last hour. A key is the age of the program in units of slotLength. Short
// slots let the minutes end at the time of a query, so nodes need no common clock to add them up.
type history map[int]route.ProgramCounts

func (h history) add(age time.Duration, c route.ProgramCounts) {
	current := int(age / slotLength)
	counts, exists := h[current]
	if !exists {
		maps.DeleteFunc(h, func(i int, _ route.ProgramCounts) bool { return current-i >= historyMinutes*slotsPerMinute })
	}
	counts.Add(c)
	h[current] = counts
}

// Minutes returns the counts of a program for each minute of the last hour, the newest first. There are fewer minutes
// if the program or the daemon is younger.
func (r *Recorder) Minutes(name process.Namespec) []route.ProgramCounts {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.programs[name]
	if p == nil {
		return nil
	}
	current := int(time.Since(p.created) / slotLength)
	minutes := make([]route.ProgramCounts, min(current/slotsPerMinute+1, historyMinutes))
	for i, counts := range p.history {
		if minute := (current - i) / slotsPerMinute; minute < len(minutes) {
			minutes[minute].Add(counts)
		}
	}
	return minutes
}
