package activitylog

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// These are the log levels of Supervisor that slog does not define.
const (
	LevelCritical = process.LevelCritical
	LevelTrace    = slog.Level(-8)
	LevelBlather  = slog.Level(-12)
)

// levels lists Supervisor's log levels, most severe first, with the tag that each has in a log line.
var levels = [...]struct {
	level slog.Level
	tag   string
}{
	{level: LevelCritical, tag: "CRIT"},
	{level: slog.LevelError, tag: "ERRO"},
	{level: slog.LevelWarn, tag: "WARN"},
	{level: slog.LevelInfo, tag: "INFO"},
	{level: slog.LevelDebug, tag: "DEBG"},
	{level: LevelTrace, tag: "TRAC"},
	{level: LevelBlather, tag: "BLAT"},
}

// levelTag returns the four-letter tag of a log level, or of the next lower level that has a tag.
func levelTag(level slog.Level) string {
	for _, l := range levels {
		if level >= l.level {
			return l.tag
		}
	}
	return levels[len(levels)-1].tag
}

// Handler writes records as lines of Supervisor's activity log:
//
//	2026-11-21 04:57:46,123 INFO spawned: 'p' with pid 12
//
// Attributes follow the message as key=value. Times are local. Each line is passed to each writer in one Write
// call.
type Handler struct {
	level  slog.Leveler
	out    []io.Writer
	attrs  string // attrs holds the attributes from WithAttrs, already formatted.
	prefix string // prefix holds the open attribute groups, in the form "a.b.".
}

// NewHandler returns a handler that writes records of the given level and above to all writers in out.
func NewHandler(level slog.Leveler, out ...io.Writer) *Handler {
	return &Handler{level: level, out: out}
}

// Enabled implements slog.Handler.
func (h *Handler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= h.level.Level()
}

// Handle implements slog.Handler. If one writer fails, the others still receive the line.
func (h *Handler) Handle(_ context.Context, r slog.Record) error {
	const head = "2006-01-02 15:04:05,000 "
	line := r.Time.Local().AppendFormat(make([]byte, 0, len(head)+len("INFO \n")+len(r.Message)+len(h.attrs)), head)
	for _, text := range [...]string{levelTag(r.Level), " ", secret.RedactCredentials(r.Message), h.attrs} {
		line = append(line, text...)
	}
	for a := range r.Attrs {
		line = appendAttr(line, h.prefix, a)
	}
	line = append(line, '\n')
	var first error
	for _, w := range h.out {
		if _, err := w.Write(line); err != nil && first == nil {
			first = err
		}
	}
	return first
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	with := *h
	for _, a := range attrs {
		with.attrs += string(appendAttr(nil, h.prefix, a))
	}
	return &with
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	with := *h
	if name != "" {
		with.prefix += name + "."
	}
	return &with
}

// appendAttr appends " key=value"; a value that would be ambiguous in a line is quoted.
func appendAttr(line []byte, prefix string, a slog.Attr) []byte {
	v := a.Value.Resolve()
	if v.Kind() == slog.KindGroup {
		if a.Key != "" {
			prefix += a.Key + "."
		}
		for _, inner := range v.Group() {
			line = appendAttr(line, prefix, inner)
		}
		return line
	}
	if a.Key == "" {
		return line
	}
	text := secret.RedactCredentials(v.String())
	if text == "" || strings.ContainsAny(text, " =\"\\") || strconv.Quote(text) != `"`+text+`"` {
		text = strconv.Quote(text)
	}
	return fmt.Appendf(line, " %s%s=%s", prefix, a.Key, text)
}
