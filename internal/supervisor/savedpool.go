package supervisor

import (
	"slices"

	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// SavedPool is an event listener pool as the next image of the daemon takes it up: what waits, and what each listener works on.
type SavedPool struct {
	Serial  uint64        `json:"serial"` // of the next event in the pool
	Buffer  []SavedEvent  `json:"buffer,omitempty"`
	Members []SavedMember `json:"members"`
}

// SavedEvent is an event with its two serials.
type SavedEvent struct {
	Serial     uint64     `json:"serial"`
	PoolSerial uint64     `json:"pool_serial"`
	Event      event.Past `json:"event"`
}

// SavedMember is one listener process.
type SavedMember struct {
	Name    string              `json:"name"`
	Talk    event.SavedListener `json:"talk"`
	PID     int                 `json:"pid,omitempty"`
	Deaf    bool                `json:"deaf,omitempty"`
	Spoke   bool                `json:"spoke,omitempty"`
	Working *SavedEvent         `json:"working,omitempty"`
}

func (p pooled) save() SavedEvent {
	return SavedEvent{Serial: p.serial, PoolSerial: p.poolSerial, Event: event.Save(p.event)}
}

func (e SavedEvent) restore() (pooled, error) {
	ev, err := e.Event.Restore()
	return pooled{serial: e.Serial, poolSerial: e.PoolSerial, event: ev}, err
}

// pause keeps events in the buffer from now on.
func (p *pool) pause() { p.do(func(d *dispatcher) { d.paused = true }) }

// freeze ends a pool that was paused. Its actors must have been frozen.
func (p *pool) freeze() SavedPool {
	p.close()
	p.mu.Lock()
	defer p.mu.Unlock()
	d := &p.dispatcher
	saved := SavedPool{Serial: d.serial}
	for _, ev := range d.buffer.events[d.buffer.head:] {
		saved.Buffer = append(saved.Buffer, ev.save())
	}
	for _, m := range d.members {
		s := SavedMember{Name: m.name, Talk: m.talk.Save(), PID: m.pid, Deaf: m.deaf, Spoke: m.spoke}
		if m.working != nil {
			ev := m.working.save()
			s.Working = &ev
		}
		saved.Members = append(saved.Members, s)
	}
	return saved
}

// resume goes on where a pool was frozen, when all its listeners have joined. Events of a kind that this release does not know are lost.
func (p *pool) resume(saved SavedPool) {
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
			i := slices.IndexFunc(d.members, func(m *member) bool { return m.name == s.Name })
			if i < 0 {
				continue
			}
			m := d.members[i]
			m.talk = event.RestoreListener(s.Talk)
			m.pid = s.PID
			m.deaf = s.Deaf
			m.spoke = s.Spoke
			if s.Working != nil {
				if ev, err := s.Working.restore(); err == nil {
					m.working = &ev
				}
			}
		}
		d.dispatch()
	})
}
