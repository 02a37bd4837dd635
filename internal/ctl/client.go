package ctl

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/rpc"
)

// dial returns a client of the server at url, without connecting.
func (c *control) dial(url string) (*rpc.Client, error) {
	trust, err := c.tlsConfig(url)
	if err != nil {
		return nil, err
	}
	client, err := rpc.NewClient(rpc.ClientConfig{
		URL: url, User: c.username, Password: c.password, TLS: trust,
		Prepare: func(r *http.Request, _ []byte) error {
			c.introduce(r)
			return nil
		},
	})
	if err != nil {
		return nil, pyError{class: "ValueError", text: "Unknown protocol for serverurl " + url}
	}
	return client, nil
}

// introduce tells the daemon if an assistant asks.
func (c *control) introduce(r *http.Request) {
	if c.assistant {
		r.Header.Set("User-Agent", caller.MCPAgent)
	}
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
		client, err := c.dial(c.serverURL)
		if err != nil {
			return err
		}
		c.client = client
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
	body, err := rpc.AppendJSON(nil, append([]any{}, args...))
	if err != nil {
		return err
	}
	answer, err := c.fetch(ctx, http.MethodPost, "/rpc/"+method, bytes.NewReader(body))
	if status, ok := errors.AsType[*rpc.StatusError](err); ok && status.Code == http.StatusNotFound { // it may be Supervisor
		return c.client.Call(ctx, method, out, args...)
	}
	if err != nil {
		return err
	}
	defer answer.Close()
	data, err := io.ReadAll(answer)
	if err != nil {
		return err
	}
	value, err := rpc.ParseJSON(data)
	if err != nil || out == nil {
		return err
	}
	return rpc.Assign(out, value)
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
	response, err := c.send(ctx, http.MethodGet, path, nil)
	if err != nil {
		class, text := classify(err)
		return "", fmt.Errorf("Cannot connect, error: <class '%s'> (%s)", class, text)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		text := fmt.Sprintf("Cannot read, status code %d", response.StatusCode)
		if why := response.Header.Get(rpc.ReasonHeader); why != "" {
			text += ": " + visible(why)
		}
		return "", errors.New(text)
	}
	_, err = io.Copy(c.out, response.Body)
	return response.Trailer.Get(rpc.ResumeTrailer), err
}

// send makes a request on a connection of its own. The body of a PUT is a file, and is sent only if the server wants it. Any other body is JSON.
func (c *control) send(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	trust, err := c.tlsConfig(c.serverURL)
	if err != nil {
		return nil, err
	}
	transport, base := streamTransport(c.serverURL)
	transport.TLSClientConfig = trust
	transport.DisableKeepAlives = true
	request, err := http.NewRequestWithContext(ctx, method, base+path, body)
	if err != nil {
		return nil, err
	}
	if method == http.MethodPut {
		transport.ExpectContinueTimeout = time.Minute
		request.Header.Set("Expect", "100-continue")
		request.ContentLength = remainingSize(body)
		if upload, ok := body.(*progressReader); ok {
			request.ContentLength = upload.size
		}
	} else if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	c.introduce(request)
	if c.password != "" {
		request.SetBasicAuth(c.username, c.password)
	}
	return (&http.Client{Transport: transport}).Do(request)
}

// fetch returns the body of an answer. A refusal with a message is that error.
func (c *control) fetch(ctx context.Context, method, path string, body io.Reader) (io.ReadCloser, error) {
	response, err := c.open(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// open is fetch with the whole answer.
func (c *control) open(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	response, err := c.send(ctx, method, path, body)
	if err != nil || response.StatusCode == http.StatusOK {
		return response, err
	}
	defer response.Body.Close()
	var refusal struct {
		Message string `json:"message"`
		Code    int    `json:"code"`
	}
	switch err := json.NewDecoder(response.Body).Decode(&refusal); {
	case err == nil && refusal.Code != 0:
		return nil, &rpc.Fault{Code: refusal.Code, Text: refusal.Message}
	case err == nil && refusal.Message != "":
		return nil, errors.New(refusal.Message)
	}
	return nil, &rpc.StatusError{Code: response.StatusCode, Status: response.Status}
}

// streamTransport returns a transport that reaches the server, and the URL that its paths are added to.
func streamTransport(serverURL string) (*http.Transport, string) {
	socket, ok := strings.CutPrefix(serverURL, "unix://")
	if !ok {
		return &http.Transport{}, strings.TrimRight(serverURL, "/")
	}
	return &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}, "http://localhost"
}
