package rpc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"sync"
	"time"
)

// Path is where Supervisor serves XML-RPC, and where every client calls.
const Path = "/RPC2"

// The limits of a Handler that sets none.
const (
	DefaultMaxBody     = 16 << 20
	DefaultBodyTimeout = 30 * time.Second
)

// maxDrain is how much of a body that is too large is read, in bytes: most clients hear the answer only when they have sent all.
const maxDrain = 256 << 20

// Handler serves the methods of a table. The answers to what is no call are those of Supervisor: 400 for anything but a POST with a readable document, 411
// without a length. A caller that goes away ends the context of its call. A call that passes a limit is answered with a fault that names it. The handler
// checks neither passwords nor paths.
type Handler struct {
	Table       *Table
	MaxBody     int64         // bytes of a request; 0 is DefaultMaxBody
	BodyTimeout time.Duration // for the whole body, longer is 408; 0 is DefaultBodyTimeout
	// Observe, if set, is told each call when it is over: the method, empty for one that does not exist, how long it took without the
	// waiting for its caller, and the code of its fault, 0 for none.
	Observe func(method string, d time.Duration, fault int)
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, status, err := h.readBody(w, r)
	if status != 0 {
		http.Error(w, http.StatusText(status), status)
		return
	}
	w.Header().Set("Content-Type", "text/xml")
	var method string
	var params []any
	if err == nil {
		method, params, err = DecodeCall(body)
	}
	if err != nil {
		h.refuse(w, r, err)
		return
	}
	end, err := h.Table.Turn(r.Context(), method)
	if err != nil {
		return
	}
	room := replies.Get().(*[]byte)
	a := answer{w: w, held: &h.Table.held, b: (*room)[:0], turn: end}
	*room = nil
	err = h.call(r.Context(), &a, method, params)
	a.endTurn()
	if errors.Is(err, ErrTryAgain) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	if err == nil {
		_ = a.finish() // an error means that the caller has gone: nobody is left to be told
	}
	a.release()
	if cap(a.b) <= maxWhole {
		*room = a.b
		replies.Put(room)
	}
	if err != nil {
		panic(http.ErrAbortHandler) // the caller sees that the document is not complete
	}
}

// replies are buffers to write documents to: one that has to grow to a megabyte costs more than what is written.
var replies = sync.Pool{New: func() any { return new([]byte) }}

// call makes one call and writes the document that answers it. The error is that of a document whose beginning has been sent.
func (h *Handler) call(ctx context.Context, a *answer, method string, params []any) error {
	start := time.Now()
	value, err := h.Table.call(ctx, method, params)
	if err == nil {
		err = a.reply(value)
		if err != nil && !a.begun {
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
		if !a.begun {
			a.b = append(a.b[:0], EncodeFault(fault)...)
			err = nil
		}
	}
	if h.Observe != nil {
		if _, known := h.Table.Lookup(method); !known {
			method = "" // names that callers invent must not fill anybody's memory
		}
		h.Observe(method, time.Since(start)-a.waited, code)
	}
	return err
}

// refuse answers a document that is no call, or passes a limit.
func (h *Handler) refuse(w http.ResponseWriter, r *http.Request, err error) {
	h.Table.log().Warn("invalid xml-rpc request", "remote", r.RemoteAddr, "error", err)
	fault, limit := errors.AsType[*Fault](err)
	if syntax, ok := errors.AsType[*SyntaxError](err); ok && syntax.Reason == tooDeep {
		fault = NewFault(IncorrectParameters, tooDeep)
		limit = true
	}
	if !limit {
		http.Error(w, http.StatusText(http.StatusBadRequest), http.StatusBadRequest)
		return
	}
	a := answer{w: w, b: EncodeFault(fault)}
	_ = a.finish() // as above
}

// readBody returns the body of a request, the HTTP status that refuses it, or the fault of a limit.
func (h *Handler) readBody(w http.ResponseWriter, r *http.Request) (body []byte, status int, err error) {
	if r.Method == http.MethodPost && r.ProtoMajor < 2 && r.Header.Get("Content-Length") == "" &&
		len(r.TransferEncoding) == 0 {
		return nil, http.StatusLengthRequired, nil
	}
	// a writer that knows no deadlines has none to set: the recorder of a test
	deadline := http.NewResponseController(w)
	expect := func() { deadline.SetReadDeadline(time.Now().Add(cmp.Or(h.BodyTimeout, DefaultBodyTimeout))) }
	expect()
	if r.Method != http.MethodPost {
		return nil, http.StatusBadRequest, nil
	}
	limit := cmp.Or(h.MaxBody, DefaultMaxBody)
	if r.ContentLength <= limit {
		body, err = io.ReadAll(io.LimitReader(r.Body, min(limit, uncounted)+1))
	}
	if err == nil && len(body) > uncounted { // the values take as much again, and more when they are many
		if err = h.Table.Reserve(r.Context(), 3*cmp.Or(max(r.ContentLength, 0), limit)); err == nil {
			expect()
			all := bytes.NewBuffer(body)
			all.Grow(int(max(r.ContentLength-int64(len(body)), 0)) + bytes.MinRead)
			_, err = all.ReadFrom(io.LimitReader(r.Body, limit+1-int64(len(body))))
			body = all.Bytes()
		}
	}
	if err == nil && max(r.ContentLength, int64(len(body))) > limit {
		err = NewFault(IncorrectParameters, "the call is too large, "+inMiB(limit)+" are the most")
	}
	_, refused := errors.AsType[*Fault](err)
	switch {
	case refused:
		_, _ = io.CopyN(io.Discard, r.Body, maxDrain) // who does not send all in time loses the connection
		return nil, 0, err
	case err == nil:
		deadline.SetReadDeadline(time.Time{}) // the call may take its time; what is refused has none left
		return body, 0, nil
	case errors.Is(err, os.ErrDeadlineExceeded):
		w.Header().Set("Connection", "close")
		return nil, http.StatusRequestTimeout, nil
	}
	return nil, http.StatusBadRequest, nil
}
