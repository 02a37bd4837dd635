package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// endpoint returns the current address of the server, and the current credentials.
func (c *control) endpoint() client.Endpoint {
	e := client.Endpoint{URL: c.serverURL, Username: c.username, Password: c.password, CACerts: c.caCerts}
	e.Transport = c.transport
	e.Cluster = c.cluster()
	if c.isMCPCall {
		e.UserAgent = caller.MCPAgent
	}
	return e
}

// call calls an RPC method on c.node, or on the server if c.node is empty. It stores the result in out, which
// may be nil. If an election or a distribution makes the cluster refuse the call, it waits and calls again.
func (c *control) call(ctx context.Context, method string, out any, args ...any) error {
	err := c.elections.Retry(ctx, func() error { return c.routeCall(ctx, method, out, args) })
	c.changes.recordCall(c.node, method, args, err)
	return err
}

// routeCall sends a call to the server, which forwards it if it is meant for another node.
func (c *control) routeCall(ctx context.Context, method string, out any, args []any) error {
	if c.node != "" {
		return c.callViaServer(ctx, method, out, args)
	}
	// An action on the server's own processes names that node, so that a failover cannot move it to another one.
	if c.serverNode != "" && ops.TraitsOf(method).ActsOnOwnNode {
		return c.forNode(c.serverNode).callViaServer(ctx, method, out, args)
	}
	return c.callServer(ctx, method, out, args...)
}

// callServer calls an RPC method on the server itself. It resumes a call that an upgrade of the daemon
// interrupts.
func (c *control) callServer(ctx context.Context, method string, out any, args ...any) error {
	if err := c.prepareCall(effectiveMethod(method, args)); err != nil {
		return err
	}
	if _, isTransition := transitions[method]; isTransition && !c.interruptedAt.IsZero() {
		return c.resumeCall(ctx, c.interruptedAt, method, out, args...)
	}
	calledAt := time.Now()
	err := c.callOnce(ctx, method, out, args...)
	// An upgrade may interrupt the very request that has asked for it, which must not be repeated.
	if isUpgrading(err) && effectiveMethod(method, args) != upgradeMethod {
		return c.resumeCall(ctx, calledAt, method, out, args...)
	}
	return err
}

// prepareCall checks the server's URL, and names the target before a method that changes something.
func (c *control) prepareCall(method string) error {
	if traits := ops.TraitsOf(method); !traits.IsReadOnly {
		c.beginChange(traits)
	}
	if c.endpoint().CheckURL() != nil {
		return pyError{class: "ValueError", text: "Unknown protocol for serverurl " + c.serverURL}
	}
	return nil
}

// callNode is like call for the given node.
func (c *control) callNode(ctx context.Context, node, method string, out any, args ...any) error {
	return c.forNode(node).call(ctx, method, out, args...)
}

// effectiveMethod returns the method that a call runs, which for ops.on is the forwarded one.
func effectiveMethod(method string, args []any) string {
	if method == "ops.on" {
		method, _ = args[1].(string)
	}
	return method
}

// isGarbled reports whether a text may have lost control characters, which XML cannot carry.
func isGarbled(text string) bool { return strings.Contains(text, "\uFFFD") }

// withJSON returns a copy of the control whose calls ask for JSON, which keeps control characters. The caller must
// escape them before they reach a terminal.
func (c *control) withJSON() *control {
	other := *c
	other.wantsJSON = true
	return &other
}

// callOnce makes a single attempt to call a method on the server.
func (c *control) callOnce(ctx context.Context, method string, out any, args ...any) error {
	ctx = client.WithMethod(ctx, effectiveMethod(method, args))
	if !c.wantsJSON && ops.TraitsOf(effectiveMethod(method, args)).UsesXML {
		return c.endpoint().CallXML(ctx, method, out, args...)
	}
	err := c.endpoint().CallJSON(ctx, method, out, args...)
	if isMissingRoute(err) { // The server may be Supervisor, which has only XML-RPC.
		return c.endpoint().CallXML(ctx, method, out, args...)
	}
	return err
}

// followLog copies a growing log from the server to the output, until the server closes the stream or ctx is
// cancelled. It prints errors on standard error in Supervisor's wording, and leaves the exit status unchanged. It
// reports whether something other than the daemon has responded.
func (c *control) followLog(ctx context.Context, path string) (isForeign bool) {
	err := errLocalOnly
	if c.node == "" {
		err = c.copyStream(ctx, path)
	}
	if err != nil && ctx.Err() == nil {
		fmt.Fprintf(c.errOut, "%s%s %s\n", c.serverURL, path, err)
	}
	return errors.Is(err, client.ErrForeignResponse)
}

func (c *control) copyStream(ctx context.Context, path string) error {
	for from := ""; ; {
		// The path is escaped, because a process name may contain any character.
		next, err := c.copyStreamPart(ctx, (&url.URL{Path: path}).EscapedPath()+from)
		if err != nil || next == "" || ctx.Err() != nil {
			return err
		}
		from = "?from=" + next
	}
}

// copyStreamPart copies one HTTP response of a log stream to the output. If an upgrade of the daemon ended the
// response, next is the position at which to resume. Otherwise next is empty.
func (c *control) copyStreamPart(ctx context.Context, path string) (next string, err error) {
	response, err := c.endpoint().Send(ctx, http.MethodGet, path, nil)
	if errors.Is(err, client.ErrForeignResponse) {
		return "", err
	}
	if err != nil {
		class, text := toPythonException(err)
		return "", fmt.Errorf("Cannot connect, error: <class '%s'> (%s)", class, text)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text := fmt.Sprintf("Cannot read, status code %d", response.StatusCode)
		if reason := response.Header.Get(rpc.ReasonHeader); reason != "" {
			text += ": " + console.Sanitize(reason)
		}
		return "", errors.New(text)
	}
	_, err = io.Copy(c.out, response.Body)
	return response.Trailer.Get(rpc.ResumeTrailer), err
}
