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
	// lastWait is how long the last lines may take when the daemon ends.
	lastWait = time.Second
)

// Forwarder sends lines to syslog servers by RFC 5424: over UDP a datagram each, over TCP each with its end. It never waits for them: what does not fit into
// the queue of a server is lost, which is told when it begins and when it is over. There is one connection for each server, and no goroutine while there is
// nothing to send.
type Forwarder struct {
	log  *slog.Logger
	host string
	calm time.Duration // without a loss, until it is over
	look time.Duration // how often the host of a server that hangs is looked at
	ctx  context.Context
	stop context.CancelFunc
	work sync.WaitGroup

	mu      sync.Mutex // also of the queues of all servers
	servers map[string]*server
	closed  bool
}

// NewForwarder returns a Forwarder that goes on with what another one has left, if anything.
func NewForwarder(log *slog.Logger, left map[string][][]byte) *Forwarder {
	host, _ := os.Hostname()
	f := &Forwarder{
		log:     log,
		host:    syslogWord(host, 255),
		calm:    10 * time.Second,
		look:    time.Minute,
		servers: map[string]*server{},
	}
	f.ctx, f.stop = context.WithCancel(context.Background())
	for to, messages := range left {
		for _, m := range messages {
			f.put(to, m)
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
		return f.put(to, messages)
	}
	for _, part := range parts {
		isQueued := f.put(to, slices.Concat(header, part))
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

// syslogWord makes a text a word of a header, which has printable ASCII and no blanks.
func syslogWord(text string, most int) string {
	text = strings.Map(func(r rune) rune {
		if r <= ' ' || r > '~' {
			return '_'
		}
		return r
	}, text)
	if text == "" {
		return "-"
	}
	return text[:min(len(text), most)]
}

// put adds a message to the queue of a server.
func (f *Forwarder) put(to string, message []byte) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return false
	}
	s := f.servers[to]
	if s == nil {
		s = newServer(f, to)
		f.servers[to] = s
	}
	return s.put(message)
}

// Close sends what is left, for a moment at most.
func (f *Forwarder) Close() {
	timer := time.AfterFunc(lastWait, f.stop)
	defer timer.Stop()
	for _, s := range f.end() {
		s.lost += len(s.waiting)
		s.tellLost()
	}
}

// Freeze ends it at once, and returns what is left for another one.
func (f *Forwarder) Freeze() map[string][][]byte {
	f.stop()
	left := map[string][][]byte{}
	for name, s := range f.end() {
		s.tellLost()
		if len(s.waiting) > 0 {
			left[name] = s.waiting
		}
	}
	return left
}

// end takes no more lines, waits until all is sent or stop was called, and returns the servers.
func (f *Forwarder) end() map[string]*server {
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
