package rpc

import (
	"errors"
	"io"
	"iter"
	"net/http"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Write sends a long response in chunks. The first chunk has chunkSize bytes. If the client accepts a chunk
// within fastWriteTime, the next chunk is four times as large, up to maxChunkSize. A client that needs longer
// than writeTimeout for one chunk is disconnected.
const (
	chunkSize     = 64 << 10
	maxChunkSize  = 1 << 20
	writeTimeout  = time.Minute
	fastWriteTime = 5 * time.Millisecond
)

// maxBufferedSize is the size in bytes up to which a response is left in the HTTP server's buffer. The server
// flushes that buffer when the handler returns.
const maxBufferedSize = 2 << 10

// maxUnstreamedSize is the size in bytes up to which a response is sent at once, with a Content-Length header.
// Larger responses are streamed.
const maxUnstreamedSize = 4 << 20

// Write sends data to the client as a part of the response body, and flushes it. It writes in chunks, and fails
// if the client does not accept a chunk within a minute.
func Write(w http.ResponseWriter, data []byte) error {
	out := http.NewResponseController(w)
	for size := chunkSize; len(data) > 0; {
		chunk := data[:min(len(data), size)]
		start := time.Now()
		data = data[len(chunk):]
		// The error is ignored because some writers, such as a test's recorder, do not support deadlines.
		_ = out.SetWriteDeadline(start.Add(writeTimeout))
		if _, err := w.Write(chunk); err != nil {
			return err
		}
		size = min(4*size, maxChunkSize)
		if time.Since(start) > fastWriteTime {
			size = chunkSize
		}
	}
	err := out.Flush()
	_ = out.SetWriteDeadline(time.Time{})
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}

// Text is a string result that is read from its source while the response is sent, so that it need not fit in
// memory. A method may return a Text, alone or as an element of a []any, for a long text such as a log file.
// This package closes the Text. Callers of [Table.Call] receive a string in its place.
type Text interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// lazyResults is a list whose elements are computed one by one while the response is sent.
type lazyResults iter.Seq[any]

// A responseEncoder encodes one XML-RPC response and sends it to the client. It buffers the response as long as
// the size and the memory budget allow, and otherwise streams it in chunks.
type responseEncoder struct {
	w      http.ResponseWriter
	budget *budget
	buf    []byte
	// reserved is the number of bytes that have been taken from the memory budget for the buffer.
	reserved int64
	// releaseSlot frees the call's concurrency slot; see Table.Turn. It is nil once it has been called.
	releaseSlot func()
	// isStreaming is true once the first chunk has been sent.
	isStreaming bool
	// writeTime is the total time spent waiting for the client to accept data.
	writeTime time.Duration
}

// flushIfFull sends the buffer if it holds at least one chunk and may not grow any further.
func (e *responseEncoder) flushIfFull() error {
	switch {
	case len(e.buf) < chunkSize:
		return nil
	case e.isStreaming:
		return e.flush()
	case e.reserveBuffer():
		return nil
	}
	return e.startStreaming()
}

// startStreaming sends the first chunk of a response that cannot be buffered, and frees the large buffer.
func (e *responseEncoder) startStreaming() error {
	e.isStreaming = true
	// A slow client must not occupy a concurrency slot.
	e.releaseSlotOnce()
	err := e.flush()
	e.buf = make([]byte, 0, 2*chunkSize)
	e.releaseMemory()
	return err
}

// reserveBuffer charges the buffer's growth to the memory budget, and reports whether buffering may continue.
func (e *responseEncoder) reserveBuffer() bool {
	more := int64(cap(e.buf)) - e.reserved
	if len(e.buf) > maxUnstreamedSize || more <= 0 {
		return len(e.buf) <= maxUnstreamedSize
	}
	ok, _ := e.budget.tryReserve(more)
	if ok {
		e.reserved += more
	}
	return ok
}

func (e *responseEncoder) releaseSlotOnce() {
	if e.releaseSlot != nil {
		e.releaseSlot()
		e.releaseSlot = nil
	}
}

// releaseMemory returns the buffer's reservation to the memory budget.
func (e *responseEncoder) releaseMemory() {
	if e.reserved > 0 {
		e.budget.release(e.reserved)
		e.reserved = 0
	}
}

func (e *responseEncoder) flush() error {
	start := time.Now()
	err := Write(e.w, e.buf)
	e.writeTime += time.Since(start)
	e.buf = e.buf[:0]
	return err
}

// finish sends the rest of the response.
func (e *responseEncoder) finish() error {
	if !e.isStreaming {
		e.w.Header().Set("Content-Length", strconv.Itoa(len(e.buf)))
	}
	if e.isStreaming || len(e.buf) > maxBufferedSize {
		return e.flush()
	}
	// The HTTP server flushes the response and clears this deadline after the handler returns.
	_ = http.NewResponseController(e.w).SetWriteDeadline(time.Now().Add(writeTimeout))
	_, err := e.w.Write(e.buf)
	return err
}

func (e *responseEncoder) writeRaw(s string) { e.buf = append(e.buf, s...) }

// writeResponse encodes a successful response that contains value.
func (e *responseEncoder) writeResponse(value any) error {
	e.writeRaw(replyStart + "<params>\n" + paramStart)
	if err := e.writeValue(value, 0); err != nil {
		return err
	}
	e.writeRaw(paramEnd + "</params>\n" + replyEnd)
	return nil
}

// writeLazyResults encodes a list whose elements are computed one by one. It is separate from writeValue because the
// loop over an iterator moves the function's result to the heap, which would cost an allocation for every value.
func (e *responseEncoder) writeLazyResults(results lazyResults, depth int) error {
	e.writeRaw(arrayStart)
	for item := range results {
		if err := e.writeValue(item, depth+1); err != nil {
			return err
		}
	}
	e.writeRaw(arrayEnd)
	return nil
}

// writeValue encodes a value. It encodes lists by element and long strings by chunk, so that they can be
// streamed.
func (e *responseEncoder) writeValue(value any, depth int) error {
	switch v := value.(type) {
	case Text:
		return e.writeText(v, v.Size())
	case string:
		if len(v) > chunkSize {
			return e.writeText(strings.NewReader(v), int64(len(v)))
		}
	case lazyResults:
		return e.writeLazyResults(v, depth)
	}
	list := reflect.ValueOf(value)
	if list.Kind() != reflect.Slice || list.Type() == mapType || list.Type().Elem().Kind() == reflect.Uint8 {
		b, err := encoder{}.appendValue(e.buf, value, depth)
		if err != nil {
			return err
		}
		e.buf = b
		return e.flushIfFull()
	}
	depth++
	if depth > maxDepth {
		return errDepth
	}
	e.writeRaw(arrayStart)
	for i := range list.Len() {
		if err := e.writeElement(list.Index(i), depth); err != nil {
			return err
		}
	}
	e.writeRaw(arrayEnd)
	return nil
}

func (e *responseEncoder) writeElement(v reflect.Value, depth int) error {
	if v.Kind() == reflect.Interface {
		return e.writeValue(v.Interface(), depth)
	}
	b, err := encoder{}.appendReflect(e.buf, v, depth)
	if err != nil {
		return err
	}
	e.buf = b
	return e.flushIfFull()
}

// writeText encodes a long string in chunks. A UTF-8 character that spans two chunks is moved to the second
// chunk.
func (e *responseEncoder) writeText(from io.ReaderAt, size int64) error {
	e.writeRaw(stringStart)
	if size > maxUnstreamedSize && !e.isStreaming {
		if err := e.startStreaming(); err != nil {
			return err
		}
	}
	chunk := make([]byte, min(size, chunkSize))
	for offset := int64(0); offset < size; {
		n, err := from.ReadAt(chunk[:min(size-offset, chunkSize)], offset)
		if n == 0 && err == io.EOF {
			break // The file was truncated meanwhile.
		}
		if n == 0 {
			return err
		}
		if offset+int64(n) < size {
			n -= partialRuneLen(chunk[:n])
		}
		offset += int64(n)
		e.buf = encoder{}.appendText(e.buf, string(chunk[:n]))
		if err := e.flushIfFull(); err != nil {
			return err
		}
	}
	e.writeRaw(stringEnd)
	return nil
}

// partialRuneLen returns the length of an incomplete UTF-8 character at the end of data, or 0 if there is none.
func partialRuneLen(data []byte) int {
	for n := 1; n < min(utf8.UTFMax, len(data)); n++ {
		if end := data[len(data)-n:]; utf8.RuneStart(end[0]) {
			if utf8.FullRune(end) {
				return 0
			}
			return n
		}
	}
	return 0
}
