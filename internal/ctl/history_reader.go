package ctl

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

// followWait is the number of seconds for which the daemon may hold a long poll while there are no new records.
const followWait = 30

// newestOnly is the option that limits the result of ops.history to its last record.
var newestOnly = rpc.Member{Name: "n", Value: 1}

// historyReader is one run of the command history. In its methods, an empty list of nodes stands for the server.
type historyReader struct {
	c  *control
	in *invocation
	// namesNodes is set if each line names its node.
	namesNodes bool
}

// options returns the options of ops.history that select the user's records on some nodes.
func (h historyReader) options(nodes []string) rpc.Map {
	flags := slices.DeleteFunc(slices.Clone(h.in.rpcOptions), func(m rpc.Member) bool { return m.Name == "nodes" })
	return slices.Concat(listOption("names", h.in.names), listOption("nodes", nodes), flags)
}

// printPast prints and returns the existing records, in the order of their times.
func (h historyReader) printPast(ctx context.Context, nodes []string) ([]ops.HistoryRecord, error) {
	records, raw, err := fetchRaw[[]ops.HistoryRecord](ctx, h.c, "ops.history", h.options(nodes))
	// The daemon treats n=0 as no limit, but the user wants no past records.
	if err != nil || h.in.flagValues["n"] == 0 {
		return nil, err
	}
	return records, h.print(records, raw)
}

func (h historyReader) print(records []ops.HistoryRecord, raw any) error {
	for i, r := range records {
		if !h.c.printsJSON {
			h.c.printEvent(h.in, r.Time, r.Node, r.Text, h.namesNodes)
		} else if err := h.c.printJSON(rawItems(raw)[i]); err != nil {
			return err
		}
	}
	return nil
}

// A historyPosition is the place at which the history of one node continues.
type historyPosition struct {
	// nodes has that one node, or is empty for the server.
	nodes []string
	// last is the number of the newest record that needs no printing.
	last int
}

// follow prints the existing records, and then the new records of each node until ctx ends.
func (h historyReader) follow(ctx context.Context, nodes []string) error {
	positions := make([]historyPosition, max(len(nodes), 1))
	for i := range positions {
		p := &positions[i]
		p.nodes = nodes[i:min(i+1, len(nodes))]
		options := append(listOption("nodes", p.nodes), newestOnly)
		newest, err := fetch[[]ops.HistoryRecord](ctx, h.c, "ops.history", options)
		if err != nil {
			return err
		}
		for _, r := range newest {
			p.last = r.ID
		}
	}
	past, err := h.printPast(ctx, nodes)
	if err != nil {
		return h.c.reportBadArgument(ctx, err)
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	out, errOut := &syncWriter{w: h.c.out}, &syncWriter{w: h.c.errOut}
	ended := make(chan error, len(positions))
	for _, p := range positions {
		for _, r := range past {
			if len(p.nodes) == 0 || r.Node == p.nodes[0] {
				p.last = max(p.last, r.ID)
			}
		}
		reader := h
		reader.c = h.c.forNode("")
		reader.c.out, reader.c.errOut = out, errOut
		go func() { ended <- reader.followNode(ctx, p) }()
	}
	for range positions {
		if err := <-ended; err != nil {
			return err
		}
	}
	return ctx.Err()
}

// followNode prints the new records of one node. If the node fails, followNode waits for it to return. If the user has
// selected the node with --nodes, followNode returns the error instead.
func (h historyReader) followNode(ctx context.Context, p historyPosition) error {
	// The limit -n applies only to past records.
	options := slices.DeleteFunc(h.options(p.nodes), func(m rpc.Member) bool { return m.Name == "n" })
	for isAbsent := false; ; {
		request := slices.Concat(options, rpc.Map{{Name: "after", Value: p.last}, {Name: "wait", Value: followWait}})
		records, raw, err := fetchRaw[[]ops.HistoryRecord](ctx, h.c, "ops.history", request)
		// After a connection error, the request is retried once, because the daemon may be restarting.
		if _, isRefused := asFault(err); err != nil && !isRefused && ctx.Err() == nil {
			pause(ctx)
			records, raw, err = fetchRaw[[]ops.HistoryRecord](ctx, h.c, "ops.history", request)
		}
		_, isRefused := asFault(err)
		switch {
		case isFault(err, rpc.BadName): // Only other nodes know the names.
			return nil
		case isRefused && len(p.nodes) > 0 && h.in.text("nodes") == "":
			if !isAbsent {
				h.c.notef("waiting for %s: %s", p.nodes[0], errorReason(err))
			}
			pause(ctx)
		case err != nil:
			return err
		}
		isAbsent = isRefused
		for _, r := range records {
			p.last = max(p.last, r.ID)
		}
		if err := h.print(records, raw); err != nil {
			return err
		}
	}
}
