package rpc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"
)

// Path is the URL path at which Supervisor serves XML-RPC.
const Path = "/RPC2"

// These are the defaults of Handler.MaxBody, in bytes, and of Handler.BodyTimeout.
const (
	DefaultMaxBody     = 16 << 20
	DefaultBodyTimeout = 30 * time.Second
)

// maxDrain limits how many bytes of a rejected request body are read and discarded. The body must be drained
// because most clients read the response only after they have sent the whole request.
const maxDrain = 256 << 20

// A Handler serves the methods of a [Table] over HTTP. It checks neither credentials nor the URL path.
//
// Like Supervisor, it responds with status 400 to anything but a POST with a valid XML-RPC call, and with 411
// if the length of the body is missing. A call that exceeds a limit gets a fault that names the limit. The
// context of a call is canceled when the client disconnects.
type Handler struct {
	// Table holds the methods to serve. It must not be nil.
	Table *Table
	// MaxBody limits the size of a request body, in bytes. Zero means [DefaultMaxBody].
	MaxBody int64
	// BodyTimeout limits the time to read a request body. A slower client gets status 408. Zero means
	// [DefaultBodyTimeout].
	BodyTimeout time.Duration
	// Observe, if not nil, is called after each call, for example to record metrics. The method is "" if it
	// does not exist, d excludes the time spent waiting for the client, and fault is the fault code, or 0 on
	// success.
	Observe func(method string, d time.Duration, fault int)
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isSupervisorTransport(r) {
		w.Header().Set("Connection", "close")
	}
	body, status, err := h.readBody(w, r)
	if status != 0 {
		writeStatus(w, status)
		return
	}
	w.Header().Set("Content-Type", "text/xml")
	var method string
	var params []any
	if err == nil {
		method, params, err = DecodeCall(body)
	}
	if err != nil {
		h.rejectRequest(w, r, err)
		return
	}
	end, err := h.Table.Turn(r.Context(), method)
	if err != nil {
		return
	}
	pooled := responseBuffers.Get().(*[]byte)
	response := responseEncoder{w: w, budget: &h.Table.budget, buf: (*pooled)[:0], releaseSlot: end}
	*pooled = nil
	err = h.call(r.Context(), &response, method, params)
	response.releaseSlotOnce()
	if errors.Is(err, ErrTryAgain) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if err == nil {
		_ = response.finish() // An error means that the client has disconnected, so it cannot be reported.
	}
	response.releaseMemory()
	if cap(response.buf) <= maxUnstreamedSize {
		*pooled = response.buf
		responseBuffers.Put(pooled)
	}
	if err != nil {
		panic(http.ErrAbortHandler) // Aborting shows the client that the response is incomplete.
	}
}

// isSupervisorTransport reports whether r comes from the client in Supervisor's Python package. That client fails for
// good if the server closes an idle connection, but opens a new one if the last response has announced the end. Python's
// own client sends no Accept header, and reconnects in either case.
func isSupervisorTransport(r *http.Request) bool {
	agent := r.UserAgent()
	isPython := strings.HasPrefix(agent, "Python-xmlrpc/") || strings.HasPrefix(agent, "xmlrpclib.py/")
	return isPython && r.Header.Get("Accept") == "text/xml"
}

// responseBuffers pools the buffers for responses. Growing a new buffer to a megabyte costs more than the
// encoding.
var responseBuffers = sync.Pool{New: func() any { return new([]byte) }}

// call calls a method and encodes its result or fault. It returns an error only if no fault can be sent: either
// a part of the response has been sent already, or the error is ErrTryAgain.
func (h *Handler) call(ctx context.Context, response *responseEncoder, method string, params []any) error {
	start := time.Now()
	value, err := h.Table.call(ctx, method, params)
	if err == nil {
		err = response.writeResponse(value)
		if err != nil && !response.isStreaming {
			h.Table.log().Error("result cannot be encoded", "method", method, "error", err)
		}
		closeTexts(value)
	}
	code := 0
	if err == ErrTryAgain {
		return err
	}
	if err != nil {
		fault := AsFault(err)
		code = fault.Code
		if !response.isStreaming {
			response.buf = append(response.buf[:0], EncodeFault(fault)...)
			err = nil
		}
	}
	if h.Observe != nil {
		if _, known := h.Table.Lookup(method); !known {
			// Clients can invent any number of names, which must not fill the observer's memory.
			method = ""
		}
		h.Observe(method, time.Since(start)-response.writeTime, code)
	}
	return err
}

// rejectRequest responds to an invalid request: with a fault if it exceeds a limit, and otherwise with status
// 400.
func (h *Handler) rejectRequest(w http.ResponseWriter, r *http.Request, err error) {
	h.Table.log().Warn("invalid xml-rpc request", "remote", r.RemoteAddr, "error", err)
	fault, exceedsLimit := errors.AsType[*Fault](err)
	if syntax, ok := errors.AsType[*SyntaxError](err); ok && syntax.Reason == reasonTooDeep {
		fault = NewFault(IncorrectParameters, reasonTooDeep)
		exceedsLimit = true
	}
	if !exceedsLimit {
		writeStatus(w, http.StatusBadRequest)
		return
	}
	response := responseEncoder{w: w, buf: EncodeFault(fault)}
	_ = response.finish() // An error means that the client has disconnected, so it cannot be reported.
}

// writeStatus writes an HTTP error. Advice has its own line, because clients read the first as StatusError.Message.
func writeStatus(w http.ResponseWriter, status int) {
	text := http.StatusText(status)
	if status == http.StatusBadRequest {
		text += "\nPOST a well-formed XML-RPC call here. For JSON, use the REST API, which a node lists at /swagger/."
	}
	http.Error(w, text, status)
}

// readBody reads the request body. If it rejects the request, it returns either a non-zero HTTP status, or the
// fault for an exceeded limit.
func (h *Handler) readBody(w http.ResponseWriter, r *http.Request) (body []byte, status int, err error) {
	if r.Method == http.MethodPost && r.ProtoMajor < 2 && r.Header.Get("Content-Length") == "" &&
		len(r.TransferEncoding) == 0 {
		return nil, http.StatusLengthRequired, nil
	}
	// Errors from setting deadlines are ignored, because some writers, such as a test's recorder, have no
	// deadlines.
	controller := http.NewResponseController(w)
	resetDeadline := func() { controller.SetReadDeadline(time.Now().Add(cmp.Or(h.BodyTimeout, DefaultBodyTimeout))) }
	resetDeadline()
	if r.Method != http.MethodPost {
		return nil, http.StatusBadRequest, nil
	}
	limit := cmp.Or(h.MaxBody, DefaultMaxBody)
	if r.ContentLength <= limit {
		body, err = io.ReadAll(io.LimitReader(r.Body, min(limit, maxUncounted)+1))
	}
	if err == nil && len(body) > maxUncounted {
		// Reserve three times the length, because the decoded values take at least as much memory as the body.
		expectedLength := cmp.Or(max(r.ContentLength, 0), limit)
		err = h.Table.Reserve(r.Context(), 3*expectedLength)
		if err == nil {
			resetDeadline()
			all := bytes.NewBuffer(body)
			all.Grow(int(max(r.ContentLength-int64(len(body)), 0)) + bytes.MinRead)
			_, err = all.ReadFrom(io.LimitReader(r.Body, limit+1-int64(len(body))))
			body = all.Bytes()
		}
	}
	if err == nil && max(r.ContentLength, int64(len(body))) > limit {
		err = NewFault(IncorrectParameters, "the call is too large: the limit is "+formatSize(limit))
	}
	_, isFault := errors.AsType[*Fault](err)
	switch {
	case isFault:
		// A client that does not send the rest of the body before the deadline loses its connection.
		_, _ = io.CopyN(io.Discard, r.Body, maxDrain)
		return nil, 0, err
	case err == nil:
		// The method may run for any length of time. Only rejected requests keep the deadline.
		controller.SetReadDeadline(time.Time{})
		return body, 0, nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		w.Header().Set("Connection", "close")
		return nil, http.StatusRequestTimeout, nil
	}
	return nil, http.StatusBadRequest, nil
}
