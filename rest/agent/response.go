package agent

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// httpError is an error with an HTTP status, for a request that the handler itself rejects. If text is empty,
// the response has no body.
type httpError struct {
	status int
	text   string
	input  string
}

func (e *httpError) Error() string { return e.text }

var (
	errReadOnly = &httpError{
		status: http.StatusUnauthorized,
		text: "Unauthorized: this key is read-only; " +
			"the file global.key in the state directory has a key with full access",
	}
	errOrigin = &httpError{status: http.StatusForbidden, text: "requests from a page of another site are " +
		"not allowed"}
	errNoPath   = &httpError{status: http.StatusNotFound, text: "there is no such path", input: "url"}
	errNoVerb   = &httpError{status: http.StatusMethodNotAllowed, text: "the path does not support this HTTP method"}
	errTooLarge = &httpError{status: http.StatusRequestEntityTooLarge, text: "the body is too large", input: "body"}
	errTooSlow  = &httpError{status: http.StatusRequestTimeout, text: "timed out reading the request body",
		input: "body"}
	errDuplicate   = &httpError{status: http.StatusConflict}
	errNoAttribute = &httpError{status: http.StatusNotFound}
)

// errorResponse describes an HTTP error response. The body is a JSON object, or only the text if plain is true.
type errorResponse struct {
	status int
	plain  bool
	text   string
	input  string
}

// classify returns the error response that this route sends for err.
func (r *route) classify(err error) errorResponse {
	text := err.Error()
	failureStatus := cmp.Or(r.failureStatus, http.StatusInternalServerError)
	if e, ok := errors.AsType[*httpError](err); ok {
		return errorResponse{status: e.status, plain: e.text == "", text: text, input: e.input}
	}
	if e, ok := errors.AsType[*BadInput](err); ok {
		return errorResponse{status: http.StatusBadRequest, text: e.Text, input: e.Input}
	}
	if e, ok := errors.AsType[*NotFound](err); ok {
		return errorResponse{status: http.StatusNotFound, text: e.Text, input: e.Input}
	}
	if e, ok := errors.AsType[*Forbidden](err); ok {
		return errorResponse{status: http.StatusForbidden, text: e.Text, input: e.Input}
	}
	switch {
	case respond.Is[*WrongToken](err):
		return errorResponse{status: failureStatus, text: text, input: "device.token"}
	case respond.Is[*BadSelection](err):
		return errorResponse{status: http.StatusBadRequest, text: text, input: "selection"}
	case respond.Is[*NotRegistered](err) && r.registered:
		return errorResponse{status: http.StatusFailedDependency, text: text, input: "node"}
	case respond.Is[*NotRegistered](err):
		return errorResponse{status: http.StatusNotFound, text: text, input: "node"}
	case respond.Is[*WrongState](err):
		return errorResponse{status: http.StatusBadRequest, plain: true, text: text}
	case respond.Is[*Conflict](err):
		return errorResponse{status: http.StatusConflict, plain: true, text: text}
	}
	return errorResponse{status: failureStatus, plain: true, text: text}
}

type errorBody struct {
	Error string `json:"error"`
	Input string `json:"input,omitempty"`
}

// writeError writes the error response for err. It also logs server errors and reports invalid input to the
// Agent.
func (c *call) writeError(err error) {
	p := c.route.classify(err)
	switch {
	case p.status >= http.StatusInternalServerError && c.r.Context().Err() == nil:
		c.cfg.Log.Warn("agent call failed", "verb", c.r.Method, "path", c.path, "error", err)
	case p.status == http.StatusUnauthorized:
		p.text = respond.Challenge(c.w, "agent", p.text)
	case p.status == http.StatusBadRequest && p.input != "":
		c.agent.InputRefused(p.input)
	}
	p.send(c.w)
}

func (p errorResponse) send(w http.ResponseWriter) {
	switch {
	case !p.plain:
		respond.SendJSON(w, p.status, errorBody{Error: p.text, Input: p.input})
	case p.text == "":
		respond.Send(w, p.status, "", nil)
	default:
		respond.Send(w, p.status, respond.Text, []byte(p.text))
	}
}

// writeJSON writes a JSON response. Like writeEmpty and writeNoContent, it returns nil so that a handler can
// return its result.
func (c *call) writeJSON(status int, value any) error {
	respond.SendJSON(c.w, status, value)
	return nil
}

func (c *call) writeEmpty() error {
	respond.Send(c.w, http.StatusOK, "", nil)
	return nil
}

func (c *call) writeNoContent() error {
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
