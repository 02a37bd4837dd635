package main

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"
)

// The tests of slow links assert that nothing happens, so they would also pass on a wire that slows nothing.
func TestShaper(t *testing.T) {
	const ms = time.Millisecond
	p := make(packet, 1000)
	p[0], p[ipProtocolOffset] = 0x45, protocolTCP
	binary.BigEndian.PutUint16(p[minIPHeaderSize+2:], 9001)

	tests := map[string]struct {
		channel channel
		want    []time.Duration // the arrivals of three packets that are sent at once
	}{
		"perfect":      {want: []time.Duration{0, 0, 0}},
		"far":          {channel: channel{Delay: 5 * ms}, want: []time.Duration{5 * ms, 5 * ms, 5 * ms}},
		"full queue":   {channel: channel{KbitPerSecond: 4000, Queue: 3 * ms}, want: []time.Duration{2 * ms, 4 * ms}},
		"dropout":      {channel: channel{LossPercent: 100}},
		"blocked port": {channel: channel{BlockedPort: 9001}},
		"other port":   {channel: channel{BlockedPort: 80}, want: []time.Duration{0, 0, 0}},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s, now := shaper{channel: test.channel}, time.Now()
			var got []time.Duration
			for range 3 {
				arrival, isAdmitted := s.admit(now, p)
				if isAdmitted {
					got = append(got, arrival.Sub(now))
				}
			}
			if !slices.Equal(got, test.want) {
				t.Errorf("the packets arrive after %v, want %v", got, test.want)
			}
			if want := int64(len(test.want) * len(p)); s.carried != want {
				t.Errorf("the shaper counts %d bytes, want %d", s.carried, want)
			}
		})
	}
}
