package logfile

import (
	"context"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode/utf8"
)

const (
	// maxMessage is the largest message in bytes, including its header. By default, rsyslog takes 8,096 bytes. It
	// truncates a longer datagram, and splits a longer TCP message into parts that lack the host and the program.
	maxMessage = 8000
	// closeTimeout is how long Close may spend sending the remaining lines.
	closeTimeout = time.Second
	// maxIdle is how long a log server may go without a line before it can be dropped to make room for a new server.
	maxIdle = 10 * time.Minute
)

// A Forwarder sends lines to syslog servers in RFC 5424 format, as UDP datagrams or as newline-terminated
// messages over TCP. It never blocks the caller: if a server's queue is full, lines are dropped, and the start
// and end of the loss are logged. There is one connection per server, and no goroutine while the queue is
// empty.
type Forwarder struct {
	log  *slog.Logger
	host string
	// recoveryPeriod is how long no line must be lost before a server is logged as recovered.
	recoveryPeriod time.Duration
	// checkInterval is how often a blocked write checks whether the server's host is still reachable.
	checkInterval time.Duration
	ctx           context.Context
	stop          context.CancelFunc
	work          sync.WaitGroup

	// mu guards the fields below and the queues of all servers.
	mu      sync.Mutex
	servers map[string]*server
	closed  bool
}

// NewForwarder returns a Forwarder. It queues the messages that Freeze returned for an earlier Forwarder, if
// any.
func NewForwarder(log *slog.Logger, unsent map[string][][]byte) *Forwarder {
	host, _ := os.Hostname()
	f := &Forwarder{
		log:            log,
		host:           syslogWord(host, 255),
		recoveryPeriod: 10 * time.Second,
		checkInterval:  time.Minute,
		servers:        map[string]*server{},
	}
	f.ctx, f.stop = context.WithCancel(context.Background())
	for to, messages := range unsent {
		for _, m := range messages {
			f.enqueue(to, m)
		}
	}
	return f
}

// Send queues a line for a server, which is udp:HOST:PORT or tcp:HOST:PORT. A long line becomes several messages with
// the same header. Send never waits, and reports whether the line fits into the queue.
func (f *Forwarder) Send(to, app string, pid int, at time.Time, line []byte) bool {
	header := make([]byte, 0, 64+len(f.host)+len(app))
	header = append(strconv.AppendInt(append(header, '<'), infoUser, 10), ">1 "...)
	header = append(at.UTC().AppendFormat(header, timeLayout), ' ')
	header = append(append(append(append(header, f.host...), ' '), syslogWord(app, 48)...), ' ')
	header = append(strconv.AppendInt(header, int64(pid), 10), " - - "...)
	parts := splitLine(line, maxMessage-len(header))

	if strings.HasPrefix(to, "tcp:") {
		// The messages of a line share one entry of the queue, so that a full queue drops the whole line or none of it.
		messages := make([]byte, 0, len(parts)*(len(header)+1)+len(line))
		for _, part := range parts {
			messages = append(append(append(messages, header...), part...), '\n')
		}
		return f.enqueue(to, messages)
	}
	for _, part := range parts {
		isQueued := f.enqueue(to, slices.Concat(header, part))
		if !isQueued {
			return false
		}
	}
	return true
}

// splitLine splits a line between UTF-8 characters into parts of at most size bytes. An empty line has one part.
func splitLine(line []byte, size int) [][]byte {
	var parts [][]byte
	for len(line) > size {
		cut := size
		for cut > size-utf8.UTFMax && !utf8.RuneStart(line[cut]) {
			cut--
		}
		parts = append(parts, line[:cut])
		line = line[cut:]
	}
	return append(parts, line)
}

// syslogWord converts text to a syslog header field, which allows only printable ASCII without spaces.
func syslogWord(text string, maxLen int) string {
	text = strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '_'
		}
		return r
	}, text)
	if text == "" {
		return "-"
	}
	return text[:min(len(text), maxLen)]
}

// enqueue adds a message to a server's queue and reports whether it fit.
func (f *Forwarder) enqueue(to string, message []byte) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return false
	}
	s := f.servers[to]
	if s == nil {
		f.dropIdleServers()
		s = newServer(f, to)
		f.servers[to] = s
	}
	return s.enqueue(message)
}

// Close sends the queued messages, for at most closeTimeout, and logs how many were lost.
func (f *Forwarder) Close() {
	timer := time.AfterFunc(closeTimeout, f.stop)
	defer timer.Stop()
	for _, s := range f.shutdown() {
		s.lost += len(s.waiting)
		s.logLostCount()
	}
}

// Freeze stops the Forwarder immediately and returns the unsent messages by server, for use with NewForwarder.
func (f *Forwarder) Freeze() map[string][][]byte {
	f.stop()
	unsent := map[string][][]byte{}
	for name, s := range f.shutdown() {
		s.logLostCount()
		if len(s.waiting) > 0 {
			unsent[name] = s.waiting
		}
	}
	return unsent
}

// dropIdleServers disconnects from the servers that no program seems to use any more. The caller must hold mu.
func (f *Forwarder) dropIdleServers() {
	for name, s := range f.servers {
		if !s.isRunning && len(s.waiting) == 0 && time.Since(s.idleSince) > maxIdle {
			s.logLostCount()
			s.disconnect()
			delete(f.servers, name)
		}
	}
}

// shutdown rejects further lines, waits until the queues are empty or stop is called, and returns the servers.
func (f *Forwarder) shutdown() map[string]*server {
	f.mu.Lock()
	f.closed = true
	servers := f.servers
	f.servers = nil
	f.mu.Unlock()
	f.work.Wait()
	for _, s := range servers {
		s.disconnect()
	}
	return servers
}
