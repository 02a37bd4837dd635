package ctl

import (
	"context"
	"slices"
	"strings"
	"time"
)

// helpTimeout is how long "help" waits for the server to say whether it knows Supvisors.
const helpTimeout = 2 * time.Second

// The strategies; the index of a name is its number in Supvisors' interface.
var (
	startingStrategies = []string{"CONFIG", "LESS_LOADED", "MOST_LOADED", "LOCAL", "LESS_LOADED_NODE",
		"MOST_LOADED_NODE"}
	conciliationStrategies = []string{"SENICIDE", "INFANTICIDE", "USER", "STOP", "RESTART", "RUNNING_FAILURE"}
)

// hasSupvisors reports whether the commands of Supvisors are worth showing: the configuration asks for them, or the server has them.
func (c *control) hasSupvisors(ctx context.Context) bool {
	if c.supvisorsPlugin {
		return true
	}
	if c.supvisors == nil {
		ctx, cancel := context.WithTimeout(ctx, helpTimeout)
		defer cancel()
		known := c.call(ctx, "supvisors.get_api_version", nil) == nil
		c.supvisors = &known
	}
	return *c.supvisors
}

// tellFault prints a fault of the server about something; any other error is given back.
func (c *control) tellFault(about string, err error) error {
	fault, ok := asFault(err)
	if !ok {
		return err
	}
	if about != "" {
		about += ": "
	}
	c.fail(exitGeneric, "%sERROR (%s)", about, fault.Text)
	return nil
}

// tellStartFault is tellFault for a start. The reasons that the cluster has for the failure follow as a hint.
func (c *control) tellStartFault(ctx context.Context, name string, err error) error {
	fault, ok := asFault(err)
	if !ok || name == "" {
		return c.tellFault(name, err)
	}
	c.failWithHint(exitGeneric, name+": ERROR ("+fault.Text+")", name, c.reasonsOf(ctx, name))
	return nil
}

// request calls a method and prints its result after a text. A fault is told about something.
func (c *control) request(ctx context.Context, about, text, method string, args ...any) error {
	var result any
	if err := c.call(ctx, method, &result, args...); err != nil {
		if strings.Contains(method, "start_") {
			return c.tellStartFault(ctx, about, err)
		}
		return c.tellFault(about, err)
	}
	if c.data {
		return c.printJSON(result)
	}
	c.printf("%s%s", text, pyStr(result))
	return nil
}

// wantsAll reports whether names stand for everything.
func wantsAll(names []string) bool { return len(names) == 0 || slices.Contains(names, "all") }
