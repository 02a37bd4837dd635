package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	operation "github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/fallback"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// callForProcesses calls the command's RPC method with the strategy for each named process, in sorted order.
// Without names, it calls the method for every process.
func callForProcesses(ctx context.Context, c *control, in *invocation) error {
	names, err := c.resolveClusterNames(ctx, in.names[1:], nil)
	if err != nil {
		return err
	}
	if err := c.prepareClusterStart(ctx, in); err != nil {
		return err
	}
	for _, name := range names {
		if c.isUnnamedJob(name) {
			err = c.callAndPrint(ctx, name, name+": ", "ops.resumeJob", name, true)
		} else {
			err = c.callAndPrint(ctx, name, name+" "+in.resultPrefix, in.method, in.strategy, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func stopProcess(ctx context.Context, c *control, in *invocation) error {
	var jobsErr error
	if wantsAll(in.names) { // A job has a schedule to stop even between two runs.
		jobsErr = c.findUnnamedJobs(ctx, in)
	}
	isActive := func(info record) bool {
		return process.State(info.number("statecode")).IsRunning() || c.isUnnamedJob(info.clusterName())
	}
	names, err := c.resolveClusterNames(ctx, in.names, isActive)
	if err := cmp.Or(err, jobsErr); err != nil {
		return err
	}
	for _, name := range names {
		err := c.call(ctx, "supvisors.stop_process", nil, name)
		if c.isUnnamedJob(name) && isFault(err, rpc.NotRunning) { // Its schedule was already stopped.
			continue
		}
		if err != nil {
			if err := c.reportFault(name, err); err != nil {
				return err
			}
			continue
		}
		c.printf("%s stopped", name)
	}
	return nil
}

func startArgs(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	if reason := fallback.NewRunner(c.callNode).CheckStart(ctx, c.locations, name, c.node, c.isOneOfMany); reason != "" {
		c.fail(exitGeneric, "%s: ERROR (%s)", process.ParseNamespec(name), console.Sanitize(reason))
		return nil
	}
	return c.callAndPrint(ctx, name, name+" started: ", "supvisors.start_args", name, strings.Join(in.names[1:], " "))
}

func startProcessArgs(ctx context.Context, c *control, in *invocation) error {
	name := in.names[1]
	return c.callAndPrint(ctx, name, name+" started: ", "supvisors.start_process", in.strategy, name,
		strings.Join(in.names[2:], " "))
}

func startAnyProcess(ctx context.Context, c *control, in *invocation) error {
	for _, pattern := range slices.Sorted(slices.Values(in.names[1:])) {
		if err := c.startAny(ctx, in.strategy, pattern); err != nil {
			return err
		}
	}
	return nil
}

func startAnyProcessArgs(ctx context.Context, c *control, in *invocation) error {
	return c.startAny(ctx, in.strategy, in.names[1], strings.Join(in.names[2:], " "))
}

// startAny starts one of the processes that match a regular expression, and prints its name.
func (c *control) startAny(ctx context.Context, strategy int, pattern string, extra ...any) error {
	var started any
	if err := c.call(ctx, "supvisors.start_any_process", &started,
		append([]any{strategy, pattern}, extra...)...); err != nil {
		return c.reportFault(`"`+pattern+`"`, err)
	}
	c.printf("%s started", pyStr(started))
	return nil
}

// A node takes part in the cluster in these two states. The numbers are those of get_all_instances_info.
const (
	instanceChecked = 2
	instanceRunning = 3
)

// startOnAllNodes starts a process on each running node, or on each node that --nodes names. It calls the nodes
// in turn, and does not wait until the process is running.
func startOnAllNodes(ctx context.Context, c *control, in *invocation) error {
	name := in.names[0]
	if c.replicas.Has(name) && !operation.IsSelection(name) {
		c.fail(exitGeneric, "%s: ERROR (the cluster chooses the nodes of replicas; use start %s)", name,
			shellword.Quote(name))
		return nil
	}
	args := []any{name}
	if in.passesArgs {
		args = append(args, strings.Join(in.names[1:], " "))
	}
	infos, err := c.callRecords(ctx, "supvisors.get_all_instances_info")
	if err := c.reportFault("", err); err != nil {
		return err
	}
	if nodes := in.text("nodes"); nodes != "" {
		reachable, err := c.reachableNodes(ctx, nodes)
		if err != nil || len(reachable) == 0 {
			return err
		}
		isNamed := matchNodes(reachable)
		infos = slices.DeleteFunc(infos, func(info record) bool { return !isNamed(info) })
	}
	running := 0
	for _, info := range infos {
		if state := info.number("statecode"); state != instanceChecked && state != instanceRunning {
			continue
		}
		running++
		var result any
		if err := c.callInstance(ctx, info, in.method, &result, append(args, false)); err != nil {
			if err := c.reportFault(name, err); err != nil {
				return err
			}
			continue
		}
		c.printf("%s started on %s: %s", name, info.text("identifier"), pyStr(result))
	}
	if running == 0 {
		c.printf("ERROR: no running Supvisors instance")
	}
	return nil
}

// callInstance calls a method of a node from the list of instances. Like Supvisors' client, it connects to the node's
// port. A user of the Unix socket may have no login for that port, and a user of a proxy may not reach it, so the
// server passes their calls on if it can.
func (c *control) callInstance(ctx context.Context, node record, method string, out any, args []any) error {
	if c.cluster() != nil {
		return c.forNode(node.text("identifier")).call(ctx, method, out, args...)
	}
	if c.isOnSocket() || c.endpoint().IsWebSite() {
		err := c.forNode(node.text("identifier")).call(ctx, method, out, args...)
		mayLogIn := c.isOnSocket() && isFault(err, rpc.Forbidden) && c.password != ""
		if !isFault(err, rpc.UnknownMethod) && !mayLogIn {
			return err
		}
	}
	direct := c.endpoint()
	direct.URL = c.nodeURL(node)
	err := direct.CallXML(ctx, method, out, args...)
	c.changes.recordCall(node.text("identifier"), method, args, err)
	if network, ok := errors.AsType[*net.OpError](err); ok && network.Op == "dial" {
		forwardErr := c.forNode(node.text("identifier")).call(ctx, method, out, args...)
		if !isFault(forwardErr, rpc.UnknownMethod) {
			return forwardErr
		}
	}
	return err
}

// nodeURL returns the URL of another node. It assumes the server's scheme, because either all nodes use TLS or
// none does.
func (c *control) nodeURL(node record) string {
	scheme := "http"
	if strings.HasPrefix(c.serverURL, "https:") {
		scheme = "https"
	}
	return fmt.Sprintf("%s://%s:%s", scheme, node.text("node_name"), node.text("port"))
}
