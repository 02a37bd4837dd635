package main

import (
	"bytes"
	"io"
	"sync"
	"time"
)

// maxInFlight bounds the frames on their way in one direction. It allows about 300 Mbit/s at a delay of 300 ms.
const maxInFlight = 8192

// A relay carries the frames of one direction. Packets keep their order.
type relay struct {
	from io.Reader
	to   io.Writer

	mu     sync.Mutex // guards shaper
	shaper shaper
}

type delayedFrame struct {
	data    []byte
	arrival time.Time
}

// setChannel applies to later packets. It returns the bytes carried so far.
func (r *relay) setChannel(c channel) int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.shaper.channel = c
	return r.shaper.carried
}

// run carries frames until a read fails.
func (r *relay) run() error {
	inFlight := make(chan delayedFrame, maxInFlight)
	defer close(inFlight)
	go func() {
		for frame := range inFlight {
			time.Sleep(time.Until(frame.arrival))
			r.deliver(frame.data)
		}
	}()

	buffer := make([]byte, maxFrameSize)
	for {
		size, err := r.from.Read(buffer)
		if err != nil {
			return err
		}
		frame := buffer[:size]
		p, isIPv4 := parseFrame(frame)
		if !isIPv4 {
			// A real host gets its ARP replies from a router on its own side of the slow link.
			r.deliver(frame)
			continue
		}
		r.mu.Lock()
		arrival, isAdmitted := r.shaper.admit(time.Now(), p)
		r.mu.Unlock()
		if isAdmitted {
			inFlight <- delayedFrame{data: bytes.Clone(frame), arrival: arrival}
		}
	}
}

// deliver writes a frame. While the device is down, the write fails and the frame is lost, as on a real cable.
func (r *relay) deliver(frame []byte) {
	_, _ = r.to.Write(frame)
}
