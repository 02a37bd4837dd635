package ctl

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// logLine is a line as the daemon sends it.
type logLine struct {
	Time string `json:"time"`
	Node string `json:"node"`
	Name string `json:"name"`
	Text string `json:"text"`
}

// followOnNodes is tail -f of other nodes. prefix is the flag of logs that says what precedes each line.
func (c *control) followOnNodes(ctx context.Context, nodes, name, channel, prefix string) error {
	logs, err := c.commands.find("logs").parse([]string{"-f", "-n", "10", "--nodes", nodes, "--" + channel, "--", name})
	if err != nil {
		return err
	}
	logs.given[prefix] = true
	c.printf("%s", followBanner)
	return mergeLogs(ctx, c, logs)
}

// nodesWithLogs returns the nodes that have the current output of the processes that words select. It returns nil if
// that is only the server.
func (c *control) nodesWithLogs(ctx context.Context, words []string) ([]string, error) {
	elsewhere := c.locations.names(func(l location) bool { return len(l.logNodes()) > 0 })
	if len(words) == 0 || len(elsewhere) == 0 {
		return nil, nil
	}
	infos, err := c.allProcesses(ctx)
	if err != nil {
		return nil, err
	}
	known := slices.Clone(elsewhere)
	for _, info := range infos {
		known = append(known, info.namespec())
	}
	server := c.locations[elsewhere[0]].Server
	var nodes []string
	for _, name := range choose(known, words) {
		if there := c.locations[name].logNodes(); len(there) > 0 {
			nodes = append(nodes, there...)
		} else {
			nodes = append(nodes, server)
		}
	}
	nodes = slices.Compact(slices.Sorted(slices.Values(nodes)))
	if slices.Equal(nodes, []string{server}) {
		return nil, nil
	}
	return nodes, nil
}

func mergeLogs(ctx context.Context, c *control, in *invocation) error {
	if in.text("nodes") == "" {
		nodes, err := c.nodesWithLogs(ctx, in.names)
		if err != nil {
			return err
		}
		if len(nodes) > 0 {
			in.set(&nodesFlag, strings.Join(nodes, ","))
		}
	}
	members, ok, err := c.toThose(ctx, in.members)
	if !ok {
		return err
	}
	if c.assistant {
		return c.listLines(ctx, in, members)
	}
	query := url.Values{"format": {"json"}}
	if len(in.names) > 0 {
		query.Set("names", rpc.JoinList(in.names))
	}
	for _, m := range members {
		query.Set(m.Name, fmt.Sprint(m.Value))
	}
	since := time.Now().Format(time.RFC3339Nano)
	for {
		resume, err := c.copyLines(ctx, query, in, &since)
		if err != nil || !in.is("follow") || ctx.Err() != nil {
			return cmp.Or(c.complain(err), ctx.Err())
		}
		pause(ctx) // another image of the daemon goes on
		query.Del("n")
		query.Set("since", since)
		if resume != "" {
			query.Set("resume", resume)
		}
	}
}

// listLines shows the answer of ops.logs. The daemon hides secrets from an assistant there, and not in the stream.
func (c *control) listLines(ctx context.Context, in *invocation, members rpc.Map) error {
	if in.given["n"] == nil && in.text("since")+in.text("until")+in.text("grep") != "" {
		members = append(members, rpc.Member{Name: "n", Value: mostLines})
	}
	lines, err := c.records(ctx, "ops.logs", append(rpc.Map{{Name: "names", Value: names(in.names)}}, members...))
	out := bufio.NewWriter(c.out)
	for _, l := range lines {
		c.writeLine(out, in, &logLine{
			Time: l.text("time"),
			Node: l.text("node"),
			Name: l.text("name"),
			Text: l.text("text"),
		})
	}
	return cmp.Or(c.complain(err), out.Flush())
}

// copyLines shows the lines of one answer. resume is with what the next image of the daemon goes on, since the time of the last line for one that does not know.
func (c *control) copyLines(
	ctx context.Context, query url.Values, in *invocation, since *string,
) (resume string, err error) {
	response, err := c.endpoint().Open(ctx, http.MethodGet, "/ops/logs?"+query.Encode(), nil)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	out := bufio.NewWriterSize(c.out, 64<<10)
	defer out.Flush()
	lines := bufio.NewReaderSize(response.Body, 64<<10)
	for {
		data, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) && len(data) == 0 {
			return response.Trailer.Get(rpc.ResumeTrailer), nil
		}
		if err != nil {
			return "", cmp.Or(ctx.Err(), err)
		}
		var line logLine
		if c.data {
			out.Write(data)
		}
		if err := json.Unmarshal(data, &line); err != nil {
			return "", err
		}
		*since = cmp.Or(line.Time, *since)
		if !c.data {
			c.writeLine(out, in, &line)
		}
		if lines.Buffered() == 0 {
			if err := out.Flush(); err != nil {
				return "", err
			}
		}
	}
}

// writeLine shows a line behind the process that has written it.
func (c *control) writeLine(out *bufio.Writer, in *invocation, l *logLine) {
	colours := c.console.IsFullTerminal()
	if in.is("time") {
		at := "-" // the time is unknown
		if t, err := time.Parse(time.RFC3339Nano, l.Time); err == nil && in.is("utc") {
			at = t.UTC().Format("2006-01-02T15:04:05.000Z")
		} else if err == nil {
			at = t.Local().Format("2006-01-02T15:04:05.000")
		}
		out.WriteString(at + " ")
	}
	if in.is("node-prefix") {
		out.WriteString(console.Sanitize(l.Node) + " ")
	} else if !in.is("no-prefix") {
		name := console.Sanitize(strings.TrimSpace(l.Node + " " + l.Name)) // a note about lines has the name of no process
		if colours {
			name = colour(name)
		}
		out.WriteString(name + " | ")
	}
	out.WriteString(console.FormatLogLine(l.Text, colours) + "\n")
}

// colour gives a name one of six colours, always the same.
func colour(name string) string {
	sum := fnv.New32()
	sum.Write([]byte(name))
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", 31+sum.Sum32()%6, name)
}
