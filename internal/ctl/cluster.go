package ctl

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// helpTimeout limits how long the command help waits to learn whether the server has the Supvisors API.
const helpTimeout = 2 * time.Second

// These lists hold the names of the strategies. The index of a name is its number in the Supvisors API.
var (
	startingStrategies = []string{"CONFIG", "LESS_LOADED", "MOST_LOADED", "LOCAL", "LESS_LOADED_NODE",
		"MOST_LOADED_NODE"}
	conciliationStrategies = []string{"SENICIDE", "INFANTICIDE", "USER", "STOP", "RESTART", "RUNNING_FAILURE"}
)

// hasSupvisors reports whether help and completion should offer the Supvisors commands. They do if the
// configuration enables the plugin, or if the server has the Supvisors API.
func (c *control) hasSupvisors(ctx context.Context) bool {
	if c.supvisorsPlugin {
		return true
	}
	if c.serverHasSupvisors == nil {
		ctx, cancel := transit.WithTimeout(ctx, helpTimeout)
		defer cancel()
		known := c.call(ctx, "supvisors.get_api_version", nil) == nil
		c.serverHasSupvisors = &known
	}
	return *c.serverHasSupvisors
}

// reportFault prints an RPC fault, prefixed with subject unless that is empty, and returns nil. It returns any
// other error unprinted.
func (c *control) reportFault(subject string, err error) error {
	fault, ok := asFault(err)
	if !ok {
		return err
	}
	if subject != "" {
		subject += ": "
	}
	c.advice.recordError(err)
	c.sawUnknownName = c.sawUnknownName || fault.Code == rpc.BadName
	c.fail(exitGeneric, "%sERROR (%s)", subject, fault.Text)
	return nil
}

// reportStartFault is like reportFault for a failed start. It adds the cluster's reasons for the failure to the
// text of the fault.
func (c *control) reportStartFault(ctx context.Context, name string, err error) error {
	fault, ok := asFault(err)
	if !ok || name == "" {
		return c.reportFault(name, err)
	}
	if isFailedStart(fault.Code) {
		c.advice.recordFailedStart(name)
	}
	if reasons := c.explainFailedStart(ctx, name); reasons != "" {
		err = &rpc.Fault{Code: fault.Code, Text: fault.Text + "; " + reasons}
	}
	return c.reportFault(name, err)
}

// callAndPrint calls a method, and prints text followed by the result. If the call returns a fault, the error
// message begins with subject.
func (c *control) callAndPrint(ctx context.Context, subject, text, method string, args ...any) error {
	var result any
	if err := c.call(ctx, method, &result, args...); err != nil {
		if strings.Contains(method, "start_") {
			return c.reportStartFault(ctx, subject, err)
		}
		return c.reportFault(subject, err)
	}
	return c.printCallResult(text, result)
}

// printCallResult prints text followed by the result of a call, or only the result if the user asked for JSON.
func (c *control) printCallResult(text string, result any) error {
	if c.printsJSON {
		return c.printJSON(result)
	}
	c.printf("%s%s", text, pyStr(result))
	return nil
}

// wantsAll reports whether a list of names selects everything, because it is empty or contains "all".
func wantsAll(names []string) bool { return len(names) == 0 || slices.Contains(names, "all") }
