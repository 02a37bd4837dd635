package ctl

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// statusRow is one process in the output of status or top. Fields that its source lacks are zero.
type statusRow struct {
	ops.ProcessStatus
	// members is what "-o json" prints. It has exactly the members of the source, whichever version the daemon has.
	members record
}

func (r statusRow) namespec() string { return r.Namespec().String() }
func (r statusRow) isStopped() bool  { return process.State(r.State).IsStopped() }
func (r statusRow) startedAt() int   { return r.Start }

func fetchStatusRows(ctx context.Context, c *control, options rpc.Map) ([]statusRow, error) {
	return decodeStatusRows(c.callRecords(ctx, "ops.status", options))
}

// decodeStatusRows converts the results of a call of ops.status or supervisor.getAllProcessInfo.
func decodeStatusRows(list []record, err error) ([]statusRow, error) {
	if err != nil {
		return nil, err
	}
	rows := make([]statusRow, len(list))
	for i, members := range list {
		rows[i].members = members
		if err := rpc.Assign(&rows[i].ProcessStatus, rpc.Map(members)); err != nil {
			return nil, fmt.Errorf("cannot read the status of %s in the daemon's "+
				"response: %w", members.namespec(), err)
		}
	}
	return rows, nil
}

func recordsOf(rows []statusRow) []record {
	list := make([]record, len(rows))
	for i, r := range rows {
		list[i] = r.members
	}
	return list
}

// newReplicaRow returns the row of a replica as the server knows it. A pending replica has the state code of STOPPED.
func newReplicaRow(r operation.Replica) statusRow {
	state, err := process.ParseState(r.State)
	if err != nil {
		state = process.Stopped
	}
	info := ops.ProcessInfo{
		Name:        r.Name,
		Group:       r.Program.Group,
		State:       int(state),
		StateName:   r.State,
		PID:         r.PID,
		Description: r.Description,
	}
	if !r.IsLocal() {
		info.Description = withNode(r.Description, r.Node)
	}
	return statusRow{
		ProcessStatus: ops.ProcessStatus{ProcessInfo: info, Node: r.Node},
		members: record{
			{Name: "name", Value: info.Name},
			{Name: "group", Value: info.Group},
			{Name: "state", Value: info.State},
			{Name: "statename", Value: info.StateName},
			{Name: "pid", Value: info.PID},
			{Name: "description", Value: info.Description},
			{Name: "node", Value: r.Node},
			{Name: "restarts", Value: 0},
		},
	}
}

// withNode returns a description that ends with the node of the process, if it has one.
func withNode(description, node string) string {
	suffix := "(on " + node + ")"
	if node == "" || strings.HasSuffix(description, suffix) {
		return description
	}
	return strings.TrimSpace(description + " " + suffix)
}

func processColumns() []column {
	return []column{
		{title: "NODE"},
		{title: "NAME"},
		{title: "STATE"},
		{title: "PID"},
		{title: "CPU"},
		{title: "MEMORY"},
		{title: "RESTARTS"},
		{title: "DESCRIPTION", width: ragged},
	}
}

// cells returns the row's text for each of the processColumns.
func (r statusRow) cells() []string {
	pid, cpu, memory := "-", "-", "-"
	description := r.Description
	if r.PID > 0 {
		pid = strconv.Itoa(r.PID)
		cpu = fmt.Sprintf("%.1f%%", r.CPU)
		memory = ops.FormatShortSize(r.Memory)
		description = strings.TrimPrefix(description, fmt.Sprintf("pid %d, ", r.PID))
	}
	if r.Flapping {
		description = "flapping, " + description
	} else if r.Problem != "" && r.StateName == process.Running.String() {
		description = strings.TrimPrefix(r.Problem, "it is ") + ", " + description
	}
	return []string{
		console.Sanitize(r.Node), console.Sanitize(r.namespec()), r.StateName, pid, cpu, memory,
		strconv.Itoa(r.Restarts), console.Sanitize(description),
	}
}
