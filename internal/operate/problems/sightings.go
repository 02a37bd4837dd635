package problems

import (
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// sightingLifetime is how long sightings are valid without another look. After a longer gap, a problem with the same
// key may well be a new incident.
const sightingLifetime = 10 * time.Minute

// sightings remembers when each open problem was first seen. The zero value is ready to use.
type sightings struct {
	mu sync.Mutex
	// first is keyed by doctor.Problem.Key. The map is shared with readers, so it is replaced and never modified.
	first   map[string]time.Time
	updated time.Time
}

// stamp sets Since where a check has left it zero, and forgets the problems that are not in the list.
func (s *sightings) stamp(problems []doctor.Problem) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now, before := time.Now(), s.valid()
	s.first, s.updated = map[string]time.Time{}, now
	for i := range problems {
		p := &problems[i]
		key := p.Key()
		if p.Since.IsZero() {
			p.Since = before[key]
		}
		if p.Since.IsZero() {
			p.Since = now
		}
		s.first[key] = p.Since
	}
}

// adopt takes over the sightings of the merger, so that all nodes show the same times, and the next merger has them.
// Only the sightings of the last scanInterval are kept beside them, because the merger may not have them yet.
func (s *sightings) adopt(first map[string]time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	merged := map[string]time.Time{}
	for key, at := range s.first {
		if time.Since(at) < scanInterval {
			merged[key] = at
		}
	}
	maps.Copy(merged, first)
	s.first, s.updated = merged, time.Now()
}

func (s *sightings) all() map[string]time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.valid()
}

// valid returns the sightings unless they have expired. The caller must hold s.mu.
func (s *sightings) valid() map[string]time.Time {
	if time.Since(s.updated) > sightingLifetime {
		return nil
	}
	return s.first
}
