package device

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// form is how an answer that is no success tells its text.
type form int

const (
	inText   form = iota // as it is
	inStatus             // {"status": "failed", "message": text}
	inData               // {"Data": "", "Error": text}
	inBoth               // {"Data": "Error", "Error": text}
)

// shape is how the answers of a route look. They grew over the years of the original, and clients know each as it is.
type shape struct {
	foreign form // 401 to a key that opens other things
	bad     form // 400 and what else is wrong with the request itself
	refused form // 403, 423, 501: not now, or not here
	missing form // 404
	failed  form // the node could not do it
	failure int  // the status of that
	unknown int  // the status of an application that is not here; 0 is 400
}

var (
	common = &shape{
		foreign: inText,
		bad:     inText,
		refused: inStatus,
		missing: inStatus,
		failed:  inStatus,
		failure: http.StatusServiceUnavailable,
		unknown: 0,
	}
	restarts = &shape{
		foreign: inStatus,
		bad:     inText,
		refused: inStatus,
		missing: inStatus,
		failed:  inStatus,
		failure: http.StatusServiceUnavailable,
		unknown: 0,
	}
	purges = &shape{
		foreign: inStatus,
		bad:     inText,
		refused: inData,
		missing: inBoth,
		failed:  inStatus,
		failure: http.StatusServiceUnavailable,
		unknown: 0,
	}
	ends = &shape{
		foreign: inText,
		bad:     inData,
		refused: inData,
		missing: inData,
		failed:  inData,
		failure: http.StatusInternalServerError,
		unknown: 0,
	}
	ofHost = &shape{
		foreign: inText,
		bad:     inText,
		refused: inText,
		missing: inText,
		failed:  inText,
		failure: http.StatusServiceUnavailable,
		unknown: 0,
	}
	overFleet = &shape{
		foreign: inText,
		bad:     inData,
		refused: inData,
		missing: inData,
		failed:  inData,
		failure: http.StatusServiceUnavailable,
		unknown: 0,
	}
	second = &shape{
		foreign: inStatus,
		bad:     inText,
		refused: inStatus,
		missing: inText,
		failed:  inStatus,
		failure: http.StatusServiceUnavailable,
		unknown: http.StatusNotFound,
	}
	ofApp = &shape{
		foreign: inStatus,
		bad:     inStatus,
		refused: inStatus,
		missing: inStatus,
		failed:  inStatus,
		failure: http.StatusInternalServerError,
		unknown: http.StatusConflict,
	}
)

// refusal is the answer to a request that gets no further than this package.
type refusal struct {
	status int
	text   string
}

func (e *refusal) Error() string { return e.text }

// unauthorized is the answer to a caller without a valid key, or to one whose key opens something else.
type unauthorized struct {
	why     string
	foreign bool
}

func (e *unauthorized) Error() string { return "Unauthorized: " + e.why }

var (
	errForeign = &unauthorized{
		why:     "this key opens another application or may only look; the global key opens all",
		foreign: true,
	}
	errKeyless = &unauthorized{
		why:     "this call has no key to replace. The file global.key in the state directory has one",
		foreign: false,
	}
)

// judge returns the answer to an error.
func (s *shape) judge(err error) (status int, f form, text string) {
	text = err.Error()
	if e, ok := errors.AsType[*refusal](err); ok {
		return e.status, s.bad, text
	}
	if e, ok := errors.AsType[*unauthorized](err); ok {
		if e.foreign {
			return http.StatusUnauthorized, s.foreign, text
		}
		return http.StatusUnauthorized, inText, text
	}
	if e, ok := errors.AsType[*Unreachable](err); ok && e.Timeout {
		return http.StatusGatewayTimeout, s.failed, text
	}
	switch {
	case respond.Is[*UnknownApp](err):
		return cmp.Or(s.unknown, http.StatusBadRequest), s.bad, "App not found"
	case respond.Is[*BadRequest](err):
		return http.StatusBadRequest, s.bad, text
	case respond.Is[*NotAllowed](err):
		return http.StatusForbidden, s.refused, text
	case respond.Is[*NotFound](err):
		return http.StatusNotFound, s.missing, text
	case respond.Is[*Locked](err):
		return http.StatusLocked, s.refused, text
	case respond.Is[*NotPossible](err):
		return http.StatusNotImplemented, s.refused, text
	}
	return s.failure, s.failed, text
}

// fail answers with an error.
func (c *call) fail(err error) {
	status, f, text := c.shape.judge(err)
	if status >= http.StatusInternalServerError && c.r.Context().Err() == nil {
		c.h.cfg.Log.Warn("device call failed", "verb", c.r.Method, "path", c.r.URL.Path, "error", err)
	}
	if status == http.StatusUnauthorized {
		text = respond.Challenge(c.w, "device", text)
	}
	reply(c.w, f, status, text)
}

// failedBody and dataBody are the two JSON forms.
type failedBody struct {
	Status  string `json:"status"`
	Message string `json:"message"`
}

type dataBody struct {
	Data  any    `json:"Data"`
	Error string `json:"Error"`
}

// reply tells a text in a form.
func reply(w http.ResponseWriter, f form, status int, text string) {
	switch f {
	case inStatus:
		respond.SendJSON(w, status, failedBody{Status: "failed", Message: text})
	case inData:
		respond.SendJSON(w, status, dataBody{Data: "", Error: text})
	case inBoth:
		respond.SendJSON(w, status, dataBody{Data: "Error", Error: text})
	default:
		respond.Send(w, status, respond.Text, []byte(text))
	}
}

// text, json and nothing are the answers to what went well.
func (c *call) text(text string) error {
	respond.Send(c.w, http.StatusOK, respond.Text, []byte(text))
	return nil
}

func (c *call) json(status int, value any) error {
	respond.SendJSON(c.w, status, value)
	return nil
}

func (c *call) nothing() error {
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
