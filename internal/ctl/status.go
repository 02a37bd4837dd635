package ctl

import (
	"context"
	"slices"
	"strings"
	"unicode/utf8"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// statusReport is one run of the command status. It fetches rows from a source in status_sources.go, selects those
// that the user has named, and prints them.
type statusReport struct {
	c *control
	// names holds the arguments of the command.
	names []string
	// format is the value of -o, or "" for Supervisor's lines.
	format string
	// followsSupervisor is set for the form of the command that Supervisor's client has: one daemon, and no -o. The order
	// of the rows, the errors and the exit status are then those of that client.
	followsSupervisor bool
	// isOfServer is set if the report covers only the server, although the user has not chosen that node.
	isOfServer bool
	// showsManagedOnce is set if the report shows every managed process where it runs. Otherwise it does so only for the
	// named applications.
	showsManagedOnce bool
	// managed has the names of the managed processes that the report shows where they run.
	managed map[string]bool
	// pausedJobs caches the results of fetchPausedJobs by node.
	pausedJobs map[string]map[string]bool
}

// status shows the processes of one daemon. With -o, it covers all nodes that --nodes selects.
func status(ctx context.Context, c *control, in *invocation) error {
	format := in.text("output")
	s := statusReport{c: c, names: in.names, format: format, followsSupervisor: format == ""}
	s.isOfServer = in.text("nodes") == ""
	s.showsManagedOnce = s.isOfServer && c.showsManagedOnce(in)
	if s.followsSupervisor {
		return s.show(ctx, func(ctx context.Context) ([]statusRow, error) {
			rows, err := s.fetchProcessInfos(ctx)
			if err != nil || !s.isOfServer {
				return rows, err
			}
			rows, err = s.withManaged(ctx, rows)
			s.rematchPatterns(in.rawNames, rows)
			return rows, err
		})
	}
	options, ok, err := c.narrowToReachable(ctx, in.rpcOptions)
	if in.text("nodes") != "" && c.exitStatus != exitSuccess {
		c.exitStatus = exitStatusUnknown
	}
	if !ok {
		return err
	}
	err = s.show(ctx, func(ctx context.Context) ([]statusRow, error) { return s.fetchMeasured(ctx, options) })
	if isFault(err, rpc.UnknownMethod) { // Supervisor's client has no -o.
		return c.reportNative(ctx, "status -o", nil, err)
	}
	return c.reportBadArgument(ctx, err)
}

// clusterStatus shows the processes of some nodes as one list. isComplete is false if a node does not respond.
func clusterStatus(ctx context.Context, c *control, in *invocation, nodes []string, isComplete bool) error {
	s := statusReport{c: c, names: in.names, format: in.text("output"), showsManagedOnce: c.showsManagedOnce(in)}
	return s.show(ctx, func(ctx context.Context) ([]statusRow, error) { return s.fetchCluster(ctx, nodes, isComplete) })
}

func (s *statusReport) show(ctx context.Context, fetch func(context.Context) ([]statusRow, error)) error {
	rows, err := fetch(ctx)
	if err != nil {
		return err
	}
	switch {
	case wantsAll(s.names):
	case s.followsSupervisor:
		rows = s.selectInOrderOfNames(rows)
	default:
		rows = s.selectInOrderOfRows(rows)
	}
	s.c.exitStatus = s.exitStatus(ctx, rows)
	switch s.format {
	case "":
		s.printLines(ctx, rows)
	case "json":
		return s.c.printJSON(recordsOf(rows))
	default:
		s.printTable(rows)
	}
	s.adviseOnOtherNodes(ctx, rows)
	return nil
}

// exitStatus returns the exit status for the selected rows. An error, such as an unknown name or a node that does not
// respond, takes precedence over a stopped process. Supervisor's client has the opposite order.
func (s *statusReport) exitStatus(ctx context.Context, rows []statusRow) int {
	if (s.c.exitStatus == exitSuccess || s.followsSupervisor) && s.isAnyDown(ctx, rows) {
		return exitStatusNotRunning
	}
	return s.c.exitStatus
}

// selectInOrderOfNames returns the rows for each name in turn, including the replicas on other nodes. It prints an
// error for each name that matches nothing.
func (s *statusReport) selectInOrderOfNames(all []statusRow) (chosen []statusRow) {
	c := s.c
	for _, name := range s.names {
		spec, before := process.ParseNamespec(name), len(chosen)
		for _, r := range all {
			if r.Group == spec.Group && (spec.WholeGroup() || r.Name == spec.Process) && !c.replicas.Has(r.namespec()) {
				chosen = append(chosen, r)
			}
		}
		replicas, isKnown := c.requireReplicas(name)
		for _, r := range replicas {
			chosen = append(chosen, newReplicaRow(r))
		}
		switch {
		case isKnown, len(chosen) > before:
		case spec.WholeGroup():
			c.failUnknownName(exitStatusUnknown, "%s: ERROR (no such group)", spec.Group)
		default:
			c.failUnknownName(exitStatusUnknown, "%s: ERROR (no such process)", name)
		}
	}
	return chosen
}

// selectInOrderOfRows returns the rows that the names and patterns select. It prints an error for each one that
// matches nothing.
func (s *statusReport) selectInOrderOfRows(all []statusRow) []statusRow {
	known := make([]string, len(all))
	for i, r := range all {
		known[i] = r.namespec()
	}
	words := s.c.replicas.Expand(s.names)
	wanted := operation.SelectNames(known, words)
	for _, word := range words {
		if !slices.Contains(known, word) && slices.Contains(wanted, word) && !s.c.replicas.Has(word) {
			s.c.sawUnknownName = true
			s.c.failOnStderr(exitStatusUnknown, "%s: ERROR (no such process)", word)
		}
	}
	return slices.DeleteFunc(all, func(r statusRow) bool { return !slices.Contains(wanted, r.namespec()) })
}

// printLines prints a line for each row. The reasons that the cluster has for the states follow as hints.
func (s *statusReport) printLines(ctx context.Context, rows []statusRow) {
	if !s.showReplicaRows(ctx, rows) {
		s.printSupervisorLines(ctx, rows)
	}
	if slices.ContainsFunc(rows, statusRow.isStopped) {
		reasons := s.c.fetchReasons(ctx)
		for _, r := range rows {
			s.c.printHint(r.namespec(), reasons[r.namespec()])
		}
	}
	if len(s.names) == 0 {
		s.c.printDrainedNodes(ctx)
	}
}

func (s *statusReport) printSupervisorLines(ctx context.Context, rows []statusRow) {
	width := 30
	for _, r := range rows {
		width = max(width, utf8.RuneCountInString(console.Sanitize(r.namespec())))
	}
	lines := make([]string, len(rows))
	for i, r := range rows {
		description := s.describe(r)
		if s.isPausedJob(ctx, r) {
			description = "paused, " + description
		}
		lines[i] = pad(console.Sanitize(r.namespec()), width+3) + pad(r.StateName, 10) + console.SanitizeLines(description)
	}
	// All lines are printed with one write, because there may be thousands.
	if len(lines) > 0 {
		s.c.printf("%s", strings.Join(lines, "\n"))
	}
}

// describe returns the description of a row, with its node if the report covers a cluster or the row may be remote.
func (s *statusReport) describe(r statusRow) string {
	if s.followsSupervisor && !s.managed[r.namespec()] {
		return r.Description
	}
	return withNode(r.Description, r.Node)
}

func (s *statusReport) printTable(rows []statusRow) {
	table := make([]row, len(rows))
	for i, r := range rows {
		table[i].cells = r.cells()
	}
	s.c.printTable(processColumns(), table)
}
