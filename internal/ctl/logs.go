package ctl

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/lib/logjson"
	"github.com/supvisors/supvisors/rpc"
)

// followOnNodes implements "tail -f" for other nodes by running the command logs. prefix is "node-prefix" or
// "no-prefix", and selects the text before each line. Without it, each line names its node and its process.
// If nodes is empty, logs chooses them.
func (c *control) followOnNodes(ctx context.Context, nodes, name, channel, prefix string) error {
	args := []string{"-f", "-n", "10", "--" + channel}
	if nodes != "" {
		args = append(args, "--nodes", nodes)
	}
	logs, err := c.commands.find("logs").parse(append(args, "--", name))
	if err != nil {
		return err
	}
	logs.names = c.expandApplications(ctx, logs.names)
	if prefix != "" {
		logs.flagValues[prefix] = true
	}
	c.printf("%s", followBanner)
	return mergeLogs(ctx, c, logs)
}

// selectLogNodes returns the nodes that the command logs should read, as a value of --nodes, and those of them that
// respond. It names each other node on standard error. An empty selection stands for the server.
func (c *control) selectLogNodes(ctx context.Context, in *invocation) (selection string, responding []string, err error) {
	selection = in.text("nodes")
	if selection == "" {
		c.noteUnplacedReplicas(in.names)
		responding, err = c.evidenceNodes(ctx, in)
		if len(responding) == 0 {
			return "", nil, err
		}
		return "all", responding, nil
	}
	responding, err = c.reachableNodes(ctx, selection)
	return selection, responding, err
}

// selectsManaged reports whether words select a managed process.
func (c *control) selectsManaged(words []string) bool {
	managed := slices.Sorted(maps.Keys(c.locations))
	return len(words) > 0 && slices.ContainsFunc(operation.SelectNames(managed, words), func(name string) bool {
		_, isManaged := c.locations.Find(name)
		return isManaged
	})
}

// noteUnplacedReplicas prints the reason for each selected replica that has no node.
func (c *control) noteUnplacedReplicas(words []string) {
	for _, name := range operation.SelectNames(c.replicas.Names(), c.replicas.Expand(words)) {
		if found, _ := c.replicas.Find(name); len(found) == 1 && found[0].Node == "" && found[0].Reason != "" {
			c.notef("%s: %s", name, found[0].Reason)
		}
	}
}

func mergeLogs(ctx context.Context, c *control, in *invocation) error {
	selection, nodes, err := c.selectLogNodes(ctx, in)
	if err != nil || selection != "" && len(nodes) == 0 {
		return err
	}
	if selection != "" {
		if in.isSet("follow") { // The server adds the selected nodes that return or join later.
			nodes = append(nodes, selection)
		}
		in.set(&nodesFlag, strings.Join(nodes, ","))
	}
	members := in.rpcOptions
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
			return cmp.Or(c.reportBadArgument(ctx, err), ctx.Err())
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
	lines, err := fetch[[]ops.LogLine](ctx, c, "ops.logs",
		append(rpc.Map{{Name: "names", Value: toAnySlice(in.names)}}, members...))
	printer := c.newLogPrinter(in)
	for _, l := range lines {
		printer.print(l)
	}
	return cmp.Or(c.reportBadArgument(ctx, err), printer.out.Flush())
}

// copyLines prints the new log lines of one HTTP response, and records them in cursor.
func (c *control) copyLines(ctx context.Context, query url.Values, in *invocation, cursor *logCursor) error {
	response, err := c.endpoint().Open(ctx, http.MethodGet, "/ops/logs?"+query.Encode(), nil)
	if err != nil {
		return routeError(err)
	}
	defer response.Body.Close()
	cursor.begin(response.Header.Get(rpc.ResumeTrailer))
	printer, follows := c.newLogPrinter(in), in.isSet("follow")
	defer printer.out.Flush()
	var decoder logjson.Decoder
	lines := bufio.NewReaderSize(response.Body, 64<<10)
	for {
		data, err := readLogLine(lines)
		if errors.Is(err, io.EOF) && len(data) == 0 {
			cursor.end(response.Trailer.Get(rpc.ResumeTrailer))
			return nil
		}
		if err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		line, err := decodeLogLine(&decoder, data)
		if err != nil {
			return err
		}
		unread := cmp.Or(line.Unread, ops.UnreadReasonOf07(line.Name, line.Text))
		isNew := !follows || cursor.add(line)
		switch {
		case unread != "":
			c.reportUnreadNode(in, line.Node, unread)
		case isNew && c.printsJSON:
			printer.out.Write(data)
		case isNew:
			printer.print(line)
		}
		if lines.Buffered() == 0 {
			if err := printer.out.Flush(); err != nil {
				return err
			}
		}
	}
}

// readLogLine is like r.ReadBytes('\n'), but its result is valid only until the next read.
func readLogLine(r *bufio.Reader) ([]byte, error) {
	data, err := r.ReadSlice('\n')
	if err != bufio.ErrBufferFull {
		return data, err
	}
	start := slices.Clone(data)
	rest, err := r.ReadBytes('\n')
	return append(start, rest...), err
}

// decodeLogLine decodes a line of the log stream.
func decodeLogLine(d *logjson.Decoder, data []byte) (ops.LogLine, error) {
	if l, ok := d.Decode(data); ok {
		return ops.LogLine{Time: l.Time, Node: l.Node, Name: l.Name, Text: l.Text}, nil
	}
	var line ops.LogLine
	err := json.Unmarshal(data, &line)
	return line, err
}

// reportUnreadNode prints that the server could not read the logs of a node.
func (c *control) reportUnreadNode(in *invocation, node, reason string) {
	if in.isSet("follow") {
		c.notef("waiting for %s: %s", node, reason)
	} else {
		c.failOnStderr(exitGeneric, "%s: ERROR (%s)", node, reason)
	}
}
