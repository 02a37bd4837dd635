package child

import (
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// output processes one stream of a child. The bytes pass through capture and strip_ansi, and then go to the
// log.
type output struct {
	actor   *Actor
	session *session
	stream  Stream
	capture *capture   // capture is nil if capture mode is off.
	ansi    *stripANSI // ansi is nil if strip_ansi is off.
	log     *log
	// lines is nil if the log takes raw chunks instead of complete lines.
	lines *lineSplitter
	// format formats lines for log files. It is created for the first line, and stays nil for raw logs.
	format *logfile.Format
	// text buffers the formatted lines of the current chunk.
	text []byte
	// hasEvents is true if each chunk becomes a PROCESS_LOG event.
	hasEvents bool
	// isHook is true for the output of a hook command, which is only logged.
	isHook bool
	// hookTail receives the output of a pre_start command. It is nil for other output.
	hookTail *tail

	// bytesUntilWiden counts down the bytes until the pipe is enlarged.
	bytesUntilWiden int
	// readsUntilWiden counts down the large reads until the read buffer is enlarged. If it is 0, the buffer keeps its size.
	readsUntilWiden uint8

	// copier is nil unless the pipe is busy.
	copier *copier
	// chunks is the number of chunks that countChunk has counted since countedSince.
	chunks       int
	countedSince time.Time
}

func newOutput(a *Actor, s *session, stream Stream, to *log, listener bool, spec *process.LogSpec) *output {
	o := &output{actor: a, session: s, stream: stream, log: to, hasEvents: spec.EventsEnabled, countedSince: time.Now()}
	if o.log.format != process.FormatRaw || len(o.log.servers) > 0 {
		o.lines = &lineSplitter{emit: o.addLine}
	}
	if spec.CaptureBytes > 0 && !(listener && stream == Stdout) {
		o.capture = &capture{max: int(min(spec.CaptureBytes, math.MaxInt)), plain: o.write, captured: o.captured}
	}
	if !listener {
		o.bytesUntilWiden = widenAfter
	}
	if !listener && takesWideReads(to, spec) {
		o.readsUntilWiden = wideReadsAfter
	}
	if a.cfg.StripANSI {
		o.ansi = &stripANSI{}
	}
	return o
}

// consume processes a chunk of output. It does not retain data.
func (o *output) consume(data []byte) {
	defer o.actor.recoverPanic(o, func() {})
	o.inspect(data)
	if o.capture != nil {
		o.capture.consume(data)
		return
	}
	o.write(data)
}

// inspect passes a chunk, exactly as it was read, to the read counters, Hooks.Raw, the line check and the tail.
func (o *output) inspect(data []byte) {
	o.countRead(len(data))
	o.countChunk(len(data))
	if o.actor.cfg.Hooks.Raw != nil && !o.isHook {
		o.actor.cfg.Hooks.Raw(o.stream, data)
		o.actor.deliverOutbox()
	}
	if o.actor.lineCheck != nil && !o.isHook {
		o.actor.lineCheck.consume(o.stream, data)
	}
	if !o.isHook {
		o.actor.tail.consume(o.stream, data)
	} else if o.hookTail != nil {
		o.hookTail.consume(o.stream, data)
	}
}

// end flushes the withheld output: a possible start of a capture token, and an incomplete line.
func (o *output) end() {
	if o.capture != nil {
		o.capture.end()
	}
	o.flushLine()
}

// flushLine writes the incomplete last line to the log.
func (o *output) flushLine() {
	if o.lines != nil {
		o.text = nil // This frees the buffer, which may be large.
		o.lines.end()
		o.log.write(nil, o.text, o.session.pid)
	}
}

func (o *output) write(data []byte) {
	data, stamp := o.convert(data)
	o.log.write(data, o.text, o.session.pid)
	o.announce(data, stamp)
}

// convert applies strip_ansi to a chunk and returns the result. It puts the formatted lines that the chunk completes
// into o.text. The result and o.text are valid until the next call. See Hooks.Log for stamp.
func (o *output) convert(data []byte) (_ []byte, stamp time.Time) {
	if o.ansi != nil {
		data = o.ansi.strip(data)
	}
	if o.lines != nil {
		o.text = o.text[:0]
		at := o.lines.consume(data)
		if o.log.format != process.FormatRaw {
			stamp = at
		}
	}
	return data, stamp
}

// announce passes a chunk to the debug log and to Hooks.Log. It is called after the chunk has gone to the stream's log.
func (o *output) announce(data []byte, stamp time.Time) {
	if len(data) == 0 {
		return
	}
	a := o.actor
	if a.isDebugging() {
		a.cfg.Logger.Debug(ini.Repr(a.machine.Spec().Name) + " " + o.stream.String() + " output:\n" + readable(data))
	}
	if a.cfg.Hooks.Log != nil {
		a.cfg.Hooks.Log(o.stream, o.session.pid, stamp, data)
	}
}

// addLine sends a line to the syslog servers, and adds it to the text for files.
func (o *output) addLine(at time.Time, line []byte) {
	a := o.actor
	for _, server := range o.log.servers {
		if !a.cfg.Forwarder.Send(server, a.machine.Spec().Namespec().String(), o.session.pid, at, line) {
			o.log.counters.failures.Add(1)
		}
	}
	if o.log.format == process.FormatRaw {
		return
	}
	if o.format == nil {
		o.format = o.newFormat()
	}
	o.text = o.format.Append(o.text, at, line)
}

func (o *output) newFormat() *logfile.Format {
	if o.log.format == process.FormatTime {
		return logfile.NewTimeFormat()
	}
	a := o.actor
	return logfile.NewJSONFormat(logfile.Entry{
		Node:   a.cfg.Node,
		Name:   a.machine.Spec().Namespec().String(),
		Stream: o.stream.String(),
		PID:    o.session.pid,
	})
}

func (o *output) captured(data []byte) {
	a := o.actor
	if a.isDebugging() {
		a.cfg.Logger.Debug(ini.Repr(a.machine.Spec().Name) + " " + o.stream.String() + " emitted a comm event")
	}
	if a.cfg.Hooks.Capture != nil {
		a.cfg.Hooks.Capture(o.stream, o.session.pid, data)
	}
}

// readable returns data as text for the activity log.
func readable(data []byte) string {
	if utf8.Valid(data) {
		return string(data)
	}
	return "Undecodable: " + ini.Repr(strings.ToValidUTF8(string(data), "\uFFFD"))
}
