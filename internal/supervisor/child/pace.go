package child

import (
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Most programs write one line at a time, and reading each line separately wakes several threads. The daemon therefore
// paces a talkative stream: it pauses after each read, and the lines collect in the pipe.
const (
	// readPause is the longest pause. It leaves time to get each line into its log within 50 ms.
	readPause = 40 * time.Millisecond
	// A stream is talkative after talkativeReads reads, of which each came within paceWindow of the previous read. The
	// count is high enough that a single line is not delayed even if the program writes it in pieces.
	talkativeReads = 4
	paceWindow     = 100 * time.Millisecond
	// burstTime is how long a stream is not paced after a burst. A burst is half a pipe of output within paceWindow.
	// Such a stream could fill its pipe during a pause, which would block the program.
	burstTime = time.Second
)

// readRate decides from the recent reads of a stream whether a pause follows.
type readRate struct {
	lastRead time.Time
	// streak counts the reads since the stream was last quiet for paceWindow, up to talkativeReads.
	streak int
	// burstBytesLeft is how many more bytes before windowEnd make a burst.
	burstBytesLeft int
	windowEnd      time.Time
	burstEnd       time.Time
}

// record notes a read of size bytes, and reports whether the stream should pause. It calls pipeSize once in each window.
func (r *readRate) record(now time.Time, size int, pipeSize func() int) (shouldPause bool) {
	if now.Sub(r.lastRead) > paceWindow {
		r.streak = 0
	}
	r.lastRead = now
	r.streak = min(r.streak+1, talkativeReads)
	if now.After(r.windowEnd) {
		r.windowEnd = now.Add(paceWindow)
		r.burstBytesLeft = pipeSize() / 2
	}
	r.burstBytesLeft = max(r.burstBytesLeft-size, 0)
	if r.burstBytesLeft == 0 {
		r.burstEnd = now.Add(burstTime)
	}
	return r.streak == talkativeReads && now.After(r.burstEnd)
}

// A pacer ends the pauses of all sessions with one timer, so that the daemon wakes up once for all of them. The timer
// runs only while a stream is paused. The zero value is ready for use.
type pacer struct {
	mu     sync.Mutex
	paused []*session
}

// pause makes a session ignore a stream for at most readPause.
func (p *pacer) pause(s *session, stream Stream) {
	p.mu.Lock()
	defer p.mu.Unlock()
	wasListed := s.pausedStreams.Or(1<<stream) != 0
	if wasListed {
		return
	}
	if len(p.paused) == 0 {
		time.AfterFunc(readPause, p.resumeAll)
	}
	p.paused = append(p.paused, s)
}

func (p *pacer) resumeAll() {
	p.mu.Lock()
	paused := p.paused
	p.paused = nil
	p.mu.Unlock()
	for _, s := range paused {
		s.post(s.pausedStreams.Swap(0))
	}
}

// pace pauses the stream after a read of size bytes, if the stream is talkative and nothing waits for its output.
func (o *output) pace(size int) {
	// A program that alternates between its streams is not paced, because its lines would get out of order.
	for _, other := range o.session.outputs {
		if other != nil && other != o {
			other.rate.streak = 0
		}
	}
	// The pipes of a hook command or of an exited child may be closed at any time, so output must not collect in them.
	if o.isUrgent || o.actor.lineCheck != nil || o.isHook || o.session.hasExited {
		return
	}
	shouldPause := o.rate.record(time.Now(), size, o.pipeSize)
	if shouldPause {
		o.actor.cfg.pacer.pause(o.session, o.stream)
	}
}

// pipeSize returns the capacity of the stream's pipe. A program can change it, and the kernel gives small pipes to a
// user who has many.
func (o *output) pipeSize() int {
	if c, ok := o.session.child.(*osChild); ok {
		if size, err := unix.FcntlInt(uintptr(c.fds[o.stream]), unix.F_GETPIPE_SZ, 0); err == nil {
			return size
		}
	}
	return readSize
}

// readPaused reads the output that has collected during a pause, so that it precedes the caller's next action. It does
// nothing for a nil session.
func (s *session) readPaused() {
	if s != nil {
		s.readStreams(s.pausedStreams.Load())
	}
}
