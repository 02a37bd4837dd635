package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// endpoint returns the current address of the server, and the current credentials.
func (c *control) endpoint() client.Endpoint {
	e := client.Endpoint{URL: c.serverURL, Username: c.username, Password: c.password, CACerts: c.caCerts}
	if c.assistant {
		e.UserAgent = caller.MCPAgent
	}
	return e
}

// dial returns an XML-RPC client for the server at url, with the current credentials. It does not connect yet.
func (c *control) dial(url string) (*rpc.Client, error) {
	endpoint := c.endpoint()
	endpoint.URL = url
	rpcClient, err := endpoint.NewRPCClient()
	if errors.Is(err, client.ErrInvalidURL) {
		return nil, pyError{class: "ValueError", text: "Unknown protocol for serverurl " + url}
	}
	return rpcClient, err
}

// call calls a method of the node that is asked and fills out, which may be nil.
func (c *control) call(ctx context.Context, method string, out any, args ...any) error {
	if c.node != "" {
		return c.callOn(ctx, method, out, args)
	}
	return c.callHere(ctx, method, out, args...)
}

// callHere calls a method of the server.
func (c *control) callHere(ctx context.Context, method string, out any, args ...any) error {
	if c.client == nil {
		rpcClient, err := c.dial(c.serverURL)
		if err != nil {
			return err
		}
		c.client = rpcClient
	}
	asked := time.Now()
	err := c.ask(ctx, method, out, args...)
	if isChanging(err) {
		return c.resume(ctx, asked, method, out, args...)
	}
	return err
}

// answersJSON reports whether a method only tells something, with texts of users: that comes as JSON, as XML has no form for some. All else is XML-RPC, be it
// for another node, and is so in the history.
func answersJSON(method string, args []any) bool {
	if method == "ops.on" {
		method, _ = args[1].(string)
	}
	return strings.HasPrefix(method, "ops.") &&
		!slices.Contains([]string{"ops.locate", "ops.getJobs", "ops.resumeJob", "ops.updateGroup", "ops.upgrade",
			"ops.plan_set", "ops.apply"}, method)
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

// ask makes one attempt to call a method.
func (c *control) ask(ctx context.Context, method string, out any, args ...any) error {
	if !c.wantsJSON && !answersJSON(method, args) {
		return c.client.Call(ctx, method, out, args...)
	}
	err := c.endpoint().CallJSON(ctx, method, out, args...)
	status, ok := errors.AsType[*rpc.StatusError](err)
	if ok && status.Code == http.StatusNotFound { // The server may be Supervisor, which has only XML-RPC.
		return c.client.Call(ctx, method, out, args...)
	}
	return err
}

// follow copies a log of the server to the output as it grows, until the server ends it or ctx does. Trouble is told on the error
// output, in the peer's words, and is no failure of the command.
func (c *control) follow(ctx context.Context, path string) {
	err := errElsewhere
	if c.node == "" {
		err = c.copyStream(ctx, path)
	}
	if err != nil && ctx.Err() == nil {
		fmt.Fprintf(c.errOut, "%s%s %s\n", c.serverURL, path, err)
	}
}

func (c *control) copyStream(ctx context.Context, path string) error {
	for from := ""; ; {
		next, err := c.copyPart(ctx, (&url.URL{Path: path}).EscapedPath()+from) // a name may have any characters
		if err != nil || next == "" || ctx.Err() != nil {
			return err
		}
		from = "?from=" + next
	}
}

// copyPart returns where the next image of the daemon goes on with the log, "" when the stream has ended.
func (c *control) copyPart(ctx context.Context, path string) (next string, err error) {
	response, err := c.endpoint().Send(ctx, http.MethodGet, path, nil)
	if err != nil {
		class, text := classify(err)
		return "", fmt.Errorf("Cannot connect, error: <class '%s'> (%s)", class, text)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text := fmt.Sprintf("Cannot read, status code %d", response.StatusCode)
		if why := response.Header.Get(rpc.ReasonHeader); why != "" {
			text += ": " + console.Sanitize(why)
		}
		return "", errors.New(text)
	}
	_, err = io.Copy(c.out, response.Body)
	return response.Trailer.Get(rpc.ResumeTrailer), err
}
