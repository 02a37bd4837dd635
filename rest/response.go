package rest

import (
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/respond"
	"github.com/supvisors/supvisors/rpc"
)

// failure is the JSON body of an error response. The type name appears in the OpenAPI and Swagger documents.
type failure struct {
	Message string `xmlrpc:"message"`
	Code    int    `xmlrpc:"code,omitempty"` // Code is the RPC fault code, or 0 if the error is not a fault.
	// Hint tells a person what to do next. It is separate from Message, which scripts may compare.
	Hint string `xmlrpc:"hint,omitempty"`
}

// headerFault is the response header that carries the symbolic name of an RPC fault.
const headerFault = "X-Supvisors-Fault"

// richStatus maps RPC fault codes to HTTP statuses for fault_status = rich. Unlisted faults get status 400.
var richStatus = map[int]int{
	rpc.BadName:           http.StatusNotFound,
	rpc.AlreadyStarted:    http.StatusConflict,
	rpc.AlreadyAdded:      http.StatusConflict,
	rpc.NotRunning:        http.StatusConflict,
	rpc.StillRunning:      http.StatusConflict,
	rpc.Disabled:          http.StatusConflict,
	rpc.NotManaged:        http.StatusConflict,
	rpc.NotApplicable:     http.StatusConflict,
	rpc.BadSupvisorsState: http.StatusServiceUnavailable,
	rpc.ShutdownState:     http.StatusServiceUnavailable,
	rpc.Busy:              http.StatusServiceUnavailable,
	rpc.NotInstalled:      http.StatusNotImplemented,
	rpc.UnknownMethod:     http.StatusNotImplemented,
}

// writeCallError writes the response for a failed RPC call. An error that is not an RPC fault means that the
// daemon could not be reached.
func (g *Gateway) writeCallError(w http.ResponseWriter, name string, err error) {
	if errors.Is(err, rpc.ErrTryAgain) {
		w.Header().Set("Retry-After", "1")
		g.writeJSON(w, http.StatusServiceUnavailable, failure{Message: err.Error()})
		return
	}
	var fault *rpc.Fault
	if !errors.As(err, &fault) {
		g.writeJSON(w, http.StatusInternalServerError, failure{Message: err.Error(), Code: rpc.Failed})
		return
	}
	switch _, known := g.cfg.Table.Lookup(name); {
	case fault.Code != rpc.UnknownMethod:
		g.writeFault(w, fault)
	case known:
		w.Header().Set(headerFault, rpc.FaultName(fault.Code))
		g.writeJSON(w, http.StatusNotImplemented, failure{
			Message: "UNKNOWN_METHOD: the daemon has no method " + name,
			Code:    fault.Code,
		})
	default:
		g.writeFaultWithHint(w, fault, g.suggestMethod(name))
	}
}

// writeFault writes an RPC fault as an HTTP error response.
func (g *Gateway) writeFault(w http.ResponseWriter, fault *rpc.Fault) {
	g.writeFaultWithHint(w, fault, "")
}

func (g *Gateway) writeFaultWithHint(w http.ResponseWriter, fault *rpc.Fault, hint string) {
	status, rich := richStatus[fault.Code]
	switch {
	case fault.Code == rpc.Forbidden:
		// Supvisors' gateway has no permission fault, so no existing client expects status 400 for it.
		status = http.StatusForbidden
	case fault.Code == rpc.Busy:
		w.Header().Set("Retry-After", "5")
	case !g.cfg.Rich || !rich:
		status = http.StatusBadRequest
	}
	w.Header().Set(headerFault, rpc.FaultName(fault.Code))
	g.writeJSON(w, status, failure{Message: fault.Text, Code: fault.Code, Hint: hint})
}

// writeError writes an error response for a request that did not lead to an RPC call.
func (g *Gateway) writeError(w http.ResponseWriter, status int, message string) {
	g.writeJSON(w, status, failure{Message: message})
}

// Unauthorized writes a 401 response that asks the client for HTTP Basic authentication.
func Unauthorized(w http.ResponseWriter) {
	w.Header().Set("WWW-Authenticate", `Basic realm="default"`)
	data, _ := rpc.AppendJSON(nil, failure{Message: "Unauthorized", Hint: loginHint}) // Encoding strings cannot fail.
	sendJSON(w, http.StatusUnauthorized, append(data, '\n'))
}

// TooManyRequests writes a 429 response with the given message. The caller sets the Retry-After header.
func TooManyRequests(w http.ResponseWriter, message string) {
	data, _ := rpc.AppendJSON(nil, failure{Message: message}) // Encoding a string cannot fail.
	sendJSON(w, http.StatusTooManyRequests, append(data, '\n'))
}

// Forbidden writes a 403 response for a client whose role does not allow the request.
func Forbidden(w http.ResponseWriter, message string) {
	body := failure{Message: rpc.NewFault(rpc.Forbidden, message).Text, Code: rpc.Forbidden}
	data, _ := rpc.AppendJSON(nil, body) // Encoding a string and a number cannot fail.
	sendJSON(w, http.StatusForbidden, append(data, '\n'))
}

// Busy writes a 503 response for a request that the server has no room for.
func Busy(w http.ResponseWriter, message string) {
	body := failure{Message: rpc.NewFault(rpc.Busy, message).Text, Code: rpc.Busy}
	data, _ := rpc.AppendJSON(nil, body) // Encoding a string and a number cannot fail.
	sendJSON(w, http.StatusServiceUnavailable, append(data, '\n'))
}

// writeJSON writes value as a JSON response with the given status.
func (g *Gateway) writeJSON(w http.ResponseWriter, status int, value any) {
	status, data := g.encodeJSON(status, value)
	sendJSON(w, status, data)
}

// encodeJSON returns the status and the JSON body of a response. If value cannot be encoded, it returns status
// 500 and an error body instead.
func (g *Gateway) encodeJSON(status int, value any) (int, []byte) {
	data, err := rpc.AppendJSON(nil, value)
	if err != nil {
		g.cfg.Log.Error("value has no json form", "error", err)
		status = http.StatusInternalServerError
		data = []byte(`{"message": "the value has no JSON form", "code": 30}`)
	}
	return status, append(data, '\n')
}

func sendJSON(w http.ResponseWriter, status int, data []byte) {
	respond.Send(w, status, respond.JSON, data)
}
