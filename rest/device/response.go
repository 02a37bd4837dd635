package device

import (
	"cmp"
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/respond"
)

// errorFormat selects how the body of an error response presents the message.
type errorFormat int

const (
	plainFormat     errorFormat = iota // The body is the message as plain text.
	statusFormat                       // The body is {"status": "failed", "message": text}.
	dataFormat                         // The body is {"Data": "", "Error": text}.
	dataErrorFormat                    // The body is {"Data": "Error", "Error": text}.
)

// errorStyle defines the formats and statuses of a route's error responses. The balena supervisor is
// inconsistent between routes, and its clients depend on each variant.
type errorStyle struct {
	wrongScope       errorFormat // wrongScope formats a 401 for a valid key that lacks permission.
	badRequest       errorFormat // badRequest formats a 400 and other errors in the request itself.
	refused          errorFormat // refused formats the statuses 403, 423 and 501.
	notFound         errorFormat // notFound formats a 404.
	failed           errorFormat // failed formats a failure of the node.
	failureStatus    int         // failureStatus is the HTTP status for a failure of the node.
	unknownAppStatus int         // unknownAppStatus is the status for an unknown application; 0 means 400.
}

var (
	v1Style = &errorStyle{
		wrongScope:    plainFormat,
		badRequest:    plainFormat,
		refused:       statusFormat,
		notFound:      statusFormat,
		failed:        statusFormat,
		failureStatus: http.StatusServiceUnavailable,
	}
	restartStyle = &errorStyle{
		wrongScope:    statusFormat,
		badRequest:    plainFormat,
		refused:       statusFormat,
		notFound:      statusFormat,
		failed:        statusFormat,
		failureStatus: http.StatusServiceUnavailable,
	}
	purgeStyle = &errorStyle{
		wrongScope:    statusFormat,
		badRequest:    plainFormat,
		refused:       dataFormat,
		notFound:      dataErrorFormat,
		failed:        statusFormat,
		failureStatus: http.StatusServiceUnavailable,
	}
	powerStyle = &errorStyle{
		wrongScope:    plainFormat,
		badRequest:    dataFormat,
		refused:       dataFormat,
		notFound:      dataFormat,
		failed:        dataFormat,
		failureStatus: http.StatusInternalServerError,
	}
	hostStyle = &errorStyle{
		wrongScope:    plainFormat,
		badRequest:    plainFormat,
		refused:       plainFormat,
		notFound:      plainFormat,
		failed:        plainFormat,
		failureStatus: http.StatusServiceUnavailable,
	}
	fleetStyle = &errorStyle{
		wrongScope:    plainFormat,
		badRequest:    dataFormat,
		refused:       dataFormat,
		notFound:      dataFormat,
		failed:        dataFormat,
		failureStatus: http.StatusServiceUnavailable,
	}
	v2Style = &errorStyle{
		wrongScope:       statusFormat,
		badRequest:       plainFormat,
		refused:          statusFormat,
		notFound:         plainFormat,
		failed:           statusFormat,
		failureStatus:    http.StatusServiceUnavailable,
		unknownAppStatus: http.StatusNotFound,
	}
	appStyle = &errorStyle{
		wrongScope:       statusFormat,
		badRequest:       statusFormat,
		refused:          statusFormat,
		notFound:         statusFormat,
		failed:           statusFormat,
		failureStatus:    http.StatusInternalServerError,
		unknownAppStatus: http.StatusConflict,
	}
)

// httpError is an error with an HTTP status, for a request that is rejected before it reaches the Device.
type httpError struct {
	status int
	text   string
}

func (e *httpError) Error() string { return e.text }

// authError rejects a caller that has no valid key, or whose key lacks permission for the request.
type authError struct {
	reason     string
	wrongScope bool
}

func (e *authError) Error() string { return "Unauthorized: " + e.reason }

var (
	errWrongScope = &authError{
		reason:     "this key is read-only or belongs to another application; the global key has full access",
		wrongScope: true,
	}
	errKeyless = &authError{
		reason: "the request has no key to replace. Send one, " +
			"such as the key in the file global.key in the state directory",
	}
)

// classify returns the HTTP status, body format and message of the response for err.
func (s *errorStyle) classify(err error) (status int, f errorFormat, text string) {
	text = err.Error()
	if e, ok := errors.AsType[*httpError](err); ok {
		return e.status, s.badRequest, text
	}
	if e, ok := errors.AsType[*authError](err); ok {
		if e.wrongScope {
			return http.StatusUnauthorized, s.wrongScope, text
		}
		return http.StatusUnauthorized, plainFormat, text
	}
	if e, ok := errors.AsType[*Unreachable](err); ok && e.Timeout {
		return http.StatusGatewayTimeout, s.failed, text
	}
	switch {
	case respond.Is[*UnknownApp](err):
		return cmp.Or(s.unknownAppStatus, http.StatusBadRequest), s.badRequest, "App not found"
	case respond.Is[*BadRequest](err):
		return http.StatusBadRequest, s.badRequest, text
	case respond.Is[*NotAllowed](err):
		return http.StatusForbidden, s.refused, text
	case respond.Is[*NotFound](err):
		return http.StatusNotFound, s.notFound, text
	case respond.Is[*Locked](err):
		return http.StatusLocked, s.refused, text
	case respond.Is[*NotPossible](err):
		return http.StatusNotImplemented, s.refused, text
	}
	return s.failureStatus, s.failed, text
}

// writeError writes the error response for err, and logs server errors.
func (c *call) writeError(err error) {
	status, f, text := c.errorStyle.classify(err)
	if status >= http.StatusInternalServerError && c.r.Context().Err() == nil {
		c.h.cfg.Log.Warn("device call failed", "verb", c.r.Method, "path", c.r.URL.Path, "error", err)
	}
	if status == http.StatusUnauthorized {
		text = respond.Challenge(c.w, "device", text)
	}
	writeMessage(c.w, f, status, text)
}

// failedBody and dataBody are the two JSON formats of error responses.
type failedBody struct {
	Status  string `json:"status"`
	Message string `json:"message"`
}

type dataBody struct {
	Data  any    `json:"Data"`
	Error string `json:"Error"`
}

// writeMessage writes an error message in the given body format.
func writeMessage(w http.ResponseWriter, f errorFormat, status int, text string) {
	switch f {
	case statusFormat:
		respond.SendJSON(w, status, failedBody{Status: "failed", Message: text})
	case dataFormat:
		respond.SendJSON(w, status, dataBody{Data: "", Error: text})
	case dataErrorFormat:
		respond.SendJSON(w, status, dataBody{Data: "Error", Error: text})
	default:
		respond.Send(w, status, respond.Text, []byte(text))
	}
}

// writeText writes a plain-text 200 response. Like writeJSON and writeNoContent, it returns nil so that a
// handler can return its result.
func (c *call) writeText(text string) error {
	respond.Send(c.w, http.StatusOK, respond.Text, []byte(text))
	return nil
}

func (c *call) writeJSON(status int, value any) error {
	respond.SendJSON(c.w, status, value)
	return nil
}

func (c *call) writeNoContent() error {
	c.w.WriteHeader(http.StatusNoContent)
	return nil
}
