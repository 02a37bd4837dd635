package main

import (
	"math/rand/v2"
	"time"
)

// A link describes the connection of a host to the network. The zero value is a perfect link.
type link struct {
	Up   channel `json:"up"`
	Down channel `json:"down"`
}

// A channel describes one direction of a link.
type channel struct {
	Delay       time.Duration `json:"delay_ns"`
	LossPercent float64       `json:"loss_percent"`
	// KbitPerSecond is 0 if the speed has no limit.
	KbitPerSecond int `json:"kbit_per_second"`
	// Queue is the longest time that a packet may wait for earlier ones. A packet that would wait longer is dropped.
	Queue time.Duration `json:"queue_ns"`
	// BlockedPort is a TCP port to which no packet passes, or 0.
	BlockedPort uint16 `json:"blocked_port"`
}

// A shaper decides whether and when the packets of one direction arrive.
type shaper struct {
	channel   channel
	busyUntil time.Time // when the last packet in the queue will have been sent
	carried   int64     // the bytes of all admitted packets
}

// admit returns the time at which a packet arrives, or false if the packet is dropped.
func (s *shaper) admit(now time.Time, p packet) (time.Time, bool) {
	c := s.channel
	isBlocked := c.BlockedPort != 0 && p.tcpDestination() == c.BlockedPort
	isLost := rand.Float64()*100 < c.LossPercent
	if isBlocked || isLost {
		return time.Time{}, false
	}
	var wait time.Duration
	if c.KbitPerSecond > 0 {
		wait = max(s.busyUntil.Sub(now), 0)
		if wait > c.Queue {
			return time.Time{}, false
		}
		wait += time.Duration(len(p)*8) * time.Millisecond / time.Duration(c.KbitPerSecond)
	}
	s.busyUntil = now.Add(wait)
	s.carried += int64(len(p))
	return s.busyUntil.Add(c.Delay), true
}
