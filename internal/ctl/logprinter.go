package ctl

import (
	"bufio"
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// A logPrinter prints log lines, prefixed with the time, node and process as the flags request.
type logPrinter struct {
	out        *bufio.Writer
	in         *invocation
	hasColours bool
	showsTime  bool
	// previous is the last printed line, or nil. Most lines have the same time and source as the one before.
	previous                 *ops.LogLine
	timePrefix, sourcePrefix string
}

// newLogPrinter returns a printer whose field out the caller must flush.
func (c *control) newLogPrinter(in *invocation) *logPrinter {
	return &logPrinter{
		out:        bufio.NewWriterSize(c.out, 64<<10),
		in:         in,
		hasColours: c.console.HasColours(),
		showsTime:  in.isSet("time"),
	}
}

func (p *logPrinter) print(l ops.LogLine) {
	isFirst := p.previous == nil
	if isFirst {
		p.previous = &ops.LogLine{}
	}
	if p.showsTime && (isFirst || l.Time != p.previous.Time) {
		p.timePrefix = p.formatTime(l.Time) + " "
	}
	if isFirst || l.Node != p.previous.Node || l.Name != p.previous.Name {
		p.sourcePrefix = p.formatSource(l.Node, l.Name)
	}
	*p.previous = l
	p.out.WriteString(p.timePrefix)
	p.out.WriteString(p.sourcePrefix)
	p.out.WriteString(console.FormatLogLine(l.Text, p.hasColours))
	p.out.WriteByte('\n')
}

func (p *logPrinter) formatTime(text string) string {
	t, err := time.Parse(time.RFC3339Nano, text)
	switch {
	case err != nil:
		return "-" // The dash stands for an unknown time.
	case p.in.isSet("utc"):
		return t.UTC().Format("2006-01-02T15:04:05.000Z")
	}
	return t.Local().Format("2006-01-02T15:04:05.000")
}

// formatSource returns the prefix for a process. name is empty if the line is a notice of the daemon.
func (p *logPrinter) formatSource(node, name string) string {
	switch {
	case p.in.isSet("node-prefix"):
		return console.Sanitize(node) + " "
	case p.in.isSet("no-prefix"):
		return ""
	}
	source := console.Sanitize(strings.TrimSpace(node + " " + name))
	if p.hasColours {
		source = colourize(source)
	}
	return source + " | "
}

// colourize wraps a name in one of six terminal colours. The same name always gets the same colour.
func colourize(name string) string {
	sum := fnv.New32()
	sum.Write([]byte(name))
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", 31+sum.Sum32()%6, name)
}
