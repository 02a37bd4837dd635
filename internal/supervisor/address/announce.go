package address

import (
	"net/netip"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// repeatDelays are the delays after which an announcement is repeated. The first repetition covers a lost
// packet. The second covers a switch that does not forward immediately after the carrier returns.
var repeatDelays = []time.Duration{time.Second, 5 * time.Second}

// announcement is the latest announcement of an address.
type announcement struct {
	link    linkState
	repeats []*time.Timer
}

// AnnounceAll announces all added addresses again.
func (k *Manager) AnnounceAll() {
	for _, a := range k.Added() {
		k.announce(a, true)
	}
}

// announce announces an address to the neighbouring hosts, immediately and after each of repeatDelays. Unless
// always is true, it does so only if the link has changed since the last announcement.
func (k *Manager) announce(a process.Address, always bool) {
	l, state := k.activeLink(a)
	if l == nil {
		return
	}
	k.mu.Lock()
	last := k.announced[a.IP]
	if !always && last.link == state {
		k.mu.Unlock()
		return
	}
	for _, timer := range last.repeats {
		timer.Stop()
	}
	next := announcement{link: state}
	for _, delay := range repeatDelays {
		next.repeats = append(next.repeats, time.AfterFunc(delay, func() {
			if l, _ := k.activeLink(a); l != nil {
				k.sendAnnouncement(l)
			}
		}))
	}
	k.announced[a.IP] = next
	k.mu.Unlock()
	k.sendAnnouncement(l)
}

// activeLink returns nil unless the daemon has added the address and the host still has it on a working
// interface. The check is needed because the lease watchdog removes addresses without notifying the Manager.
func (k *Manager) activeLink(a process.Address) (*link, linkState) {
	ip, err := netip.ParseAddr(a.IP)
	if err != nil || !slices.Contains(k.Added(), a) {
		return nil, linkState{}
	}
	nic, _ := findHolder(ip) // After an error, Repair reports the address.
	if nic == nil {
		return nil, linkState{}
	}
	state, err := checkCarrier(*nic)
	if err != nil {
		return nil, linkState{}
	}
	return &link{Address: a, ip: ip, nic: *nic}, state
}

func (k *Manager) sendAnnouncement(l *link) {
	if err := l.announce(); err != nil {
		k.log.Warn("cannot announce an address: neighbours find it when their caches expire",
			"address", l.String(), "error", err)
	}
}
