package client

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// maxStatusMessage limits the text that is taken from a plain error page, in bytes.
const maxStatusMessage = 512

// ErrForeignResponse means that something other than a daemon has responded, such as the sign-in page of a proxy.
var ErrForeignResponse = errors.New("the response is not from the daemon")

var errNotXMLRPC = errors.New("the response is not XML-RPC")

// downloadTypes has the media types of the routes whose responses the client passes on byte for byte.
var downloadTypes = map[string]string{
	"/ops/audit":  "application/x-ndjson",
	"/ops/backup": "application/gzip",
}

func foreignResponseError(finding string) error {
	return fmt.Errorf("%w: %s. Check the URL; a proxy with single sign-on must pass requests that have a token",
		ErrForeignResponse, finding)
}

func mediaType(response *http.Response) string {
	media, _, _ := mime.ParseMediaType(response.Header.Get("Content-Type")) // A malformed type counts as none.
	return media
}

// checkResponse returns ErrForeignResponse if neither the daemon nor Supervisor responds like that on a route.
func checkResponse(route string, response *http.Response) error {
	switch got, want := mediaType(response), downloadTypes[route]; {
	case response.StatusCode/100 == 3:
		finding := "it is a redirect (" + response.Status + ")"
		if to, err := response.Location(); err == nil { // The query may hold the secrets of a session.
			finding += " to " + (&url.URL{Scheme: to.Scheme, Host: to.Host, Path: to.Path}).String()
		}
		return foreignResponseError(finding)
	case response.StatusCode != http.StatusOK:
		return nil
	case got == "text/html":
		return foreignResponseError("it is a web page")
	case want != "" && got != want:
		return foreignResponseError(fmt.Sprintf("its type is %q instead of %q", got, want))
	}
	return nil
}

// verifyServer returns ErrForeignResponse if the server responds to XML-RPC with some page. Any server can send text or
// JSON that passes for a result, but none sends XML-RPC by accident. A Cluster has its probes for that.
func (e Endpoint) verifyServer(ctx context.Context) error {
	if e.Cluster != nil || strings.HasPrefix(e.URL, "unix://") {
		return nil
	}
	if _, ok := e.Transport.verified.Load(e.URL); ok {
		return nil
	}
	ctx, cancel := transit.WithTimeout(ctx, dialTimeout)
	defer cancel()
	err := e.CallXML(ctx, "supervisor.getVersion", nil)
	if errors.Is(err, errNotXMLRPC) || errors.Is(err, ErrForeignResponse) {
		return foreignResponseError("the server does not speak XML-RPC")
	}
	// Other errors prove nothing: a dedicated REST port has no XML-RPC, and the daemon may be stopping.
	e.Transport.verified.Store(e.URL, true)
	return nil
}

// readXMLError converts a response of the XML-RPC route whose status is not 200 into an error.
func readXMLError(response *http.Response) error {
	if err := readExpiredToken(response); err != nil {
		return err
	}
	status := &rpc.StatusError{Code: response.StatusCode, Status: response.Status}
	if mediaType(response) == "text/plain" {
		// The error is ignored because an incomplete line is still useful.
		line, _ := bufio.NewReader(io.LimitReader(response.Body, maxStatusMessage)).ReadString('\n')
		status.Message = strings.TrimSpace(line)
	}
	return status
}

// readError is like readXMLError for the other routes, which explain an error in JSON.
func readError(response *http.Response) error {
	if err := readExpiredToken(response); err != nil {
		return err
	}
	var errorBody struct {
		Message string `json:"message"`
		Code    int    `json:"code"`
	}
	switch err := json.NewDecoder(response.Body).Decode(&errorBody); {
	case err == nil && errorBody.Code != 0:
		return &rpc.Fault{Code: errorBody.Code, Text: errorBody.Message}
	case err == nil && errorBody.Message != "":
		return errors.New(errorBody.Message)
	}
	return &rpc.StatusError{Code: response.StatusCode, Status: response.Status}
}

// readReply reads the whole response to a call.
func readReply(body io.Reader) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(body, rpc.DefaultMaxReply+1))
	if len(data) > rpc.DefaultMaxReply {
		return nil, rpc.ErrReplyTooLarge
	}
	return data, err
}
