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

// output is what becomes of one stream of a child: raw bytes → capture → strip_ansi → log.
type output struct {
	actor   *Actor
	session *session
	stream  Stream
	capture *capture   // nil when capture mode is off
	ansi    *stripANSI // nil when nothing is stripped
	log     *log
	lines   *lines          // nil when the log takes pieces as they come
	format  *logfile.Format // of lines in files, nil before the first and for those that are raw
	text    []byte          // lines that are to be written
	plain   bool            // it is of a command around the process: only its log is of interest

	untilWide uint8 // large reads until the pipe is widened; 0 for never
}

func newOutput(a *Actor, s *session, stream Stream, to *log, listener bool, spec *process.LogSpec) *output {
	o := &output{actor: a, session: s, stream: stream, log: to}
	if o.log.format != process.FormatRaw || len(o.log.servers) > 0 {
		o.lines = &lines{emit: o.addLine}
	}
	if spec.CaptureBytes > 0 && !(listener && stream == Stdout) {
		o.capture = &capture{max: int(min(spec.CaptureBytes, math.MaxInt)), plain: o.write, captured: o.captured}
	}
	if !listener && takesWideReads(to, spec) {
		o.untilWide = widenAfter
	}
	if a.cfg.StripANSI {
		o.ansi = &stripANSI{}
	}
	return o
}

// take handles a piece of output. It is valid during the call only.
func (o *output) take(data []byte) {
	defer o.actor.recovered(o, func() {})
	o.countRead(len(data))
	if o.actor.cfg.Hooks.Raw != nil && !o.plain {
		o.actor.cfg.Hooks.Raw(o.stream, data)
		o.actor.deliver()
	}
	if o.actor.lines != nil && !o.plain {
		o.actor.lines.take(o.stream, data)
	}
	if !o.plain {
		o.actor.tail.take(o.stream, data)
	}
	if o.capture != nil {
		o.capture.take(data)
		return
	}
	o.write(data)
}

// end flushes what was held back because it might have been the beginning of a token, or because its line has no end.
func (o *output) end() {
	if o.capture != nil {
		o.capture.end()
	}
	o.endLine()
}

// endLine has the last words written, though their line has no end.
func (o *output) endLine() {
	if o.lines != nil {
		o.text = nil // which may be large
		o.lines.end()
		o.log.write(nil, o.text, o.session.pid)
	}
}

func (o *output) write(data []byte) {
	if o.ansi != nil {
		data = o.ansi.strip(data)
	}
	if len(data) == 0 {
		return
	}
	if o.lines != nil {
		o.text = o.text[:0]
		o.lines.take(data)
	}
	o.log.write(data, o.text, o.session.pid)
	a := o.actor
	if a.debugging() {
		a.cfg.Logger.Debug(ini.Repr(a.machine.Spec().Name) + " " + o.stream.String() + " output:\n" + readable(data))
	}
	if a.cfg.Hooks.Log != nil {
		a.cfg.Hooks.Log(o.stream, o.session.pid, data)
	}
}

// addLine sends a line to the syslog servers, and adds it to the text for files.
func (o *output) addLine(at time.Time, line []byte) {
	a := o.actor
	for _, server := range o.log.servers {
		if !a.cfg.Forwarder.Send(server, a.machine.Spec().Namespec().String(), o.session.pid, at, line) {
			o.log.counted.failures.Add(1)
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
	if a.debugging() {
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
