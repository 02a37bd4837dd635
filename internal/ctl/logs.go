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

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// logLine is one JSON line of the daemon's log stream.
type logLine struct {
	Time string `json:"time"`
	Node string `json:"node"`
	Name string `json:"name"`
	Text string `json:"text"`
}

// followOnNodes implements "tail -f" for other nodes by running the command logs. prefix is "node-prefix" or
// "no-prefix", and selects the text before each line. Without it, each line names its node and its process.
func (c *control) followOnNodes(ctx context.Context, nodes, name, channel, prefix string) error {
	logs, err := c.commands.find("logs").parse([]string{"-f", "-n", "10", "--nodes", nodes, "--" + channel, "--", name})
	if err != nil {
		return err
	}
	if prefix != "" {
		logs.flagValues[prefix] = true
	}
	c.printf("%s", followBanner)
	return mergeLogs(ctx, c, logs)
}

// nodesWithLogs returns the nodes that have the current output of the processes that words select. It returns nil if
// that is only the server.
func (c *control) nodesWithLogs(ctx context.Context, words []string, follows bool) ([]string, error) {
	elsewhere := c.locations.Names(func(l operation.Location) bool { return len(l.LogNodes()) > 0 })
	if len(words) == 0 || len(elsewhere) == 0 && len(c.replicas) == 0 {
		return nil, nil
	}
	infos, err := c.allProcesses(ctx)
	if err != nil {
		return nil, err
	}
	known := slices.Concat(elsewhere, c.replicas.Names())
	for _, info := range infos {
		known = append(known, info.namespec())
	}
	var server string
	if len(elsewhere) > 0 {
		server = c.locations[elsewhere[0]].Server
	} else {
		server = c.replicas[0].Server
	}
	var nodes []string
	for _, name := range operation.SelectNames(known, c.replicas.Expand(words)) {
		replicas, _ := c.replicas.Find(name)
		if len(replicas) == 1 && replicas[0].Node == "" && replicas[0].Reason != "" {
			c.notef("%s: %s", name, replicas[0].Reason)
		}
		if there := slices.Concat(c.locations[name].LogNodes(), replicaLogNodes(replicas, follows)); len(there) > 0 {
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
		nodes, err := c.nodesWithLogs(ctx, in.names, in.isSet("follow"))
		if err != nil {
			return err
		}
		if len(nodes) > 0 {
			in.set(&nodesFlag, strings.Join(nodes, ","))
		}
	}
	members, ok, err := c.narrowToReachable(ctx, in.rpcOptions)
	if !ok {
		return err
	}
	if c.isMCPCall {
		return c.listLines(ctx, in, members)
	}
	query := url.Values{"format": {"json"}}
	if len(in.names) > 0 {
		query.Set("names", rpc.JoinList(in.names))
	}
	for _, m := range members {
		query.Set(m.Name, fmt.Sprint(m.Value))
	}
	var cursor logCursor
	for {
		err := c.copyLines(ctx, query, in, &cursor)
		if errors.Is(err, client.ErrInterrupted) && in.isSet("follow") && ctx.Err() == nil {
			c.notef("%s; reconnecting", err)
			err = nil
		}
		if err != nil || !in.isSet("follow") || ctx.Err() != nil {
			return cmp.Or(c.reportBadArgument(err), ctx.Err())
		}
		// The stream has ended, usually because the daemon is being upgraded. The loop reconnects after a short
		// pause.
		pause(ctx)
		cursor.resume(query)
	}
}

// listLines prints log lines for an MCP tool call. It uses ops.logs, because the daemon redacts secrets there,
// but not in the log stream.
func (c *control) listLines(ctx context.Context, in *invocation, members rpc.Map) error {
	if in.flagValues["n"] == nil && in.text("since")+in.text("until")+in.text("grep") != "" {
		members = append(members, rpc.Member{Name: "n", Value: maxToolLines})
	}
	lines, err := c.callRecords(ctx, "ops.logs",
		append(rpc.Map{{Name: "names", Value: toAnySlice(in.names)}}, members...))
	out := bufio.NewWriter(c.out)
	for _, l := range lines {
		c.writeLine(out, in, &logLine{
			Time: l.text("time"),
			Node: l.text("node"),
			Name: l.text("name"),
			Text: l.text("text"),
		})
	}
	return cmp.Or(c.reportBadArgument(err), out.Flush())
}

// copyLines prints the new log lines of one HTTP response, and records them in cursor.
func (c *control) copyLines(ctx context.Context, query url.Values, in *invocation, cursor *logCursor) error {
	response, err := c.endpoint().Open(ctx, http.MethodGet, "/ops/logs?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	cursor.begin(response.Header.Get(rpc.ResumeTrailer))
	out := bufio.NewWriterSize(c.out, 64<<10)
	defer out.Flush()
	lines := bufio.NewReaderSize(response.Body, 64<<10)
	for {
		data, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) && len(data) == 0 {
			cursor.end(response.Trailer.Get(rpc.ResumeTrailer))
			return nil
		}
		if err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		var line logLine
		if err := json.Unmarshal(data, &line); err != nil {
			return err
		}
		isNew := !in.isSet("follow") || cursor.add(line)
		if isNew && c.printsJSON {
			out.Write(data)
		} else if isNew {
			c.writeLine(out, in, &line)
		}
		if lines.Buffered() == 0 {
			if err := out.Flush(); err != nil {
				return err
			}
		}
	}
}

// writeLine prints a log line, prefixed with the time, node and process as the flags request.
func (c *control) writeLine(out *bufio.Writer, in *invocation, l *logLine) {
	colours := c.console.IsFullTerminal()
	if in.isSet("time") {
		at := "-" // The dash stands for an unknown time.
		if t, err := time.Parse(time.RFC3339Nano, l.Time); err == nil && in.isSet("utc") {
			at = t.UTC().Format("2006-01-02T15:04:05.000Z")
		} else if err == nil {
			at = t.Local().Format("2006-01-02T15:04:05.000")
		}
		out.WriteString(at + " ")
	}
	if in.isSet("node-prefix") {
		out.WriteString(console.Sanitize(l.Node) + " ")
	} else if !in.isSet("no-prefix") {
		// l.Name is empty if the line is a notice of the daemon.
		name := console.Sanitize(strings.TrimSpace(l.Node + " " + l.Name))
		if colours {
			name = colourize(name)
		}
		out.WriteString(name + " | ")
	}
	out.WriteString(console.FormatLogLine(l.Text, colours) + "\n")
}

// colourize wraps a name in one of six terminal colours. The same name always gets the same colour.
func colourize(name string) string {
	sum := fnv.New32()
	sum.Write([]byte(name))
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", 31+sum.Sum32()%6, name)
}
