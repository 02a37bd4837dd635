package agent

import (
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// refusal is the answer to a request that gets no further than this package. Without a text it has no body.
type refusal struct {
	status int
	text   string
	input  string
}

func (e *refusal) Error() string { return e.text }

var (
	errReader = &refusal{
		status: http.StatusUnauthorized,
		text:   "Unauthorized: this key may only look; the file global.key in the state directory has one that may do all",
	}
	errOrigin      = &refusal{status: http.StatusForbidden, text: "a page of another site must not do this"}
	errNoPath      = &refusal{status: http.StatusNotFound, text: "there is no such path", input: "url"}
	errNoVerb      = &refusal{status: http.StatusMethodNotAllowed, text: "the path does not take this verb"}
	errTooLarge    = &refusal{status: http.StatusRequestEntityTooLarge, text: "the body is too large", input: "body"}
	errTooSlow     = &refusal{status: http.StatusRequestTimeout, text: "the body takes too long", input: "body"}
	errDuplicate   = &refusal{status: http.StatusConflict}
	errNoAttribute = &refusal{status: http.StatusNotFound}
)

// problem is the answer to an error: an object, or the text alone.
type problem struct {
	status int
	plain  bool
	text   string
	input  string
}

// judge returns the answer of a route to an error.
func (r *route) judge(err error) problem {
	text := err.Error()
	if e, ok := errors.AsType[*refusal](err); ok {
		return problem{status: e.status, plain: e.text == "", text: text, input: e.input}
	}
	if e, ok := errors.AsType[*BadInput](err); ok {
		return problem{status: http.StatusBadRequest, plain: false, text: e.Text, input: e.Input}
	}
	if e, ok := errors.AsType[*NotFound](err); ok {
		return problem{status: http.StatusNotFound, plain: false, text: e.Text, input: e.Input}
	}
	if e, ok := errors.AsType[*Forbidden](err); ok {
		return problem{status: http.StatusForbidden, plain: false, text: e.Text, input: e.Input}
	}
	switch {
	case respond.Is[*WrongToken](err):
		return problem{status: r.failure, plain: false, text: text, input: "device.token"}
	case respond.Is[*BadSelection](err):
		return problem{status: http.StatusBadRequest, plain: false, text: text, input: "selection"}
	case respond.Is[*NotRegistered](err) && r.registered:
		return problem{status: http.StatusFailedDependency, plain: false, text: text, input: "node"}
	case respond.Is[*NotRegistered](err):
		return problem{status: http.StatusNotFound, plain: false, text: text, input: "node"}
	case respond.Is[*WrongState](err):
		return problem{status: http.StatusBadRequest, plain: true, text: text, input: ""}
	case respond.Is[*Conflict](err):
		return problem{status: http.StatusConflict, plain: true, text: text, input: ""}
	}
	return problem{status: r.failure, plain: true, text: text, input: ""}
}

type errorBody struct {
	Error string `json:"error"`
	Input string `json:"input,omitempty"`
}

// fail answers with an error.
func (c *call) fail(err error) {
	p := c.route.judge(err)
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

func (p problem) send(w http.ResponseWriter) {
	switch {
	case !p.plain:
		respond.SendJSON(w, p.status, errorBody{Error: p.text, Input: p.input})
	case p.text == "":
		respond.Send(w, p.status, "", nil)
	default:
		respond.Send(w, p.status, respond.Text, []byte(p.text))
	}
}

// json, empty and nothing are the answers to what went well.
func (c *call) json(status int, value any) error {
	respond.SendJSON(c.w, status, value)
	return nil
}

func (c *call) empty() error {
	respond.Send(c.w, http.StatusOK, "", nil)
	return nil
}

func (c *call) nothing() error {
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
