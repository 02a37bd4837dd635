package listeners

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// SavedPool is the state of an event listener pool during an in-place upgrade: its buffered events and its
// listeners.
type SavedPool struct {
	Serial  uint64        `json:"serial"` // Serial is the pool serial number of the next event.
	Buffer  []SavedEvent  `json:"buffer,omitempty"`
	Members []SavedMember `json:"members"`
}

// SavedEvent is an undelivered or unacknowledged event with its global and per-pool serial numbers.
type SavedEvent struct {
	Serial     uint64     `json:"serial"`
	PoolSerial uint64     `json:"pool_serial"`
	Event      event.Past `json:"event"`
}

// SavedMember is the protocol state of one event listener during an in-place upgrade.
type SavedMember struct {
	Name    string              `json:"name"`
	Talk    event.SavedListener `json:"talk"`
	PID     int                 `json:"pid,omitempty"`
	Deaf    bool                `json:"deaf,omitempty"`
	Spoke   bool                `json:"spoke,omitempty"`
	Working *SavedEvent         `json:"working,omitempty"`
}

func (p poolEvent) save() SavedEvent {
	return SavedEvent{Serial: p.serial, PoolSerial: p.poolSerial, Event: event.Save(p.event)}
}

func (e SavedEvent) restore() (poolEvent, error) {
	ev, err := e.Event.Restore()
	return poolEvent{serial: e.Serial, poolSerial: e.PoolSerial, event: ev}, err
}

// Pause stops the delivery of events. New events stay in the buffer.
func (p *Pool) Pause() { p.do(func(d *dispatcher) { d.paused = true }) }

// Freeze closes a paused pool and returns its state. The actors of its listeners must already be frozen.
func (p *Pool) Freeze() SavedPool {
	p.Close()
	p.mu.Lock()
	defer p.mu.Unlock()
	d := &p.dispatcher
	saved := SavedPool{Serial: d.serial}
	for _, ev := range d.buffer.events[d.buffer.head:] {
		saved.Buffer = append(saved.Buffer, ev.save())
	}
	for _, m := range d.members {
		s := SavedMember{Name: m.name, Talk: m.protocol.Save(), PID: m.pid, Deaf: m.writeFailed, Spoke: m.wasReady}
		if m.inFlight != nil {
			ev := m.inFlight.save()
			s.Working = &ev
		}
		saved.Members = append(saved.Members, s)
	}
	return saved
}

// Resume restores the state of a frozen pool. All listeners must have joined before. Events of a type that this
// release does not know are dropped.
func (p *Pool) Resume(saved SavedPool) {
	p.do(func(d *dispatcher) {
		d.serial = saved.Serial
		for _, e := range saved.Buffer {
			if ev, err := e.restore(); err == nil {
				d.buffer.push(ev)
			} else {
				d.log.Error(err.Error())
			}
		}
		for _, s := range saved.Members {
			i := slices.IndexFunc(d.members, func(m *Member) bool { return m.name == s.Name })
			if i < 0 {
				continue
			}
			m := d.members[i]
			m.protocol = event.RestoreListener(s.Talk)
			m.pid = s.PID
			m.writeFailed = s.Deaf
			m.wasReady = s.Spoke
			m.progressAt = time.Now()
			if s.Working != nil {
				if ev, err := s.Working.restore(); err == nil {
					m.inFlight = &ev
				}
			}
		}
		d.dispatch()
	})
}
