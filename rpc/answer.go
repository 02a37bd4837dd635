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

// pieceSize is how much of a long document is written at once, in bytes; stall is how long a client may take for it. For a client that takes a piece
// promptly, the next one is four times as large, up to maxPiece.
const (
	pieceSize = 64 << 10
	maxPiece  = 1 << 20
	stall     = time.Minute
	promptly  = 5 * time.Millisecond
)

// shortSize is how large a document may be that waits in the buffer of the server until the handler has returned.
const shortSize = 2 << 10

// maxWhole is how large a document may be that is sent as a whole, with its length, in bytes.
const maxWhole = 4 << 20

// Write sends a client a part of its answer and returns when it is on its way. A client that takes nothing for a minute is given up.
func Write(w http.ResponseWriter, data []byte) error {
	out := http.NewResponseController(w)
	for size := pieceSize; len(data) > 0; {
		piece := data[:min(len(data), size)]
		begin := time.Now()
		data = data[len(piece):]
		_ = out.SetWriteDeadline(begin.Add(stall)) // a writer that knows no deadlines has none to set: the recorder of a test
		if _, err := w.Write(piece); err != nil {
			return err
		}
		size = min(4*size, maxPiece)
		if time.Since(begin) > promptly {
			size = pieceSize
		}
	}
	err := out.Flush()
	_ = out.SetWriteDeadline(time.Time{})
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}

// Text is a string that is read while it is sent. A row may return one for a long text in a file, alone or in a []any; the callers of [Table.Call]
// get a string.
type Text interface {
	io.ReaderAt
	io.Closer
	Size() int64
}

// results are a list whose items are made while it is sent.
type results iter.Seq[any]

// answer is a document on its way to the caller. One that may be held is sent as a whole; of another the caller gets each piece when it is ready.
type answer struct {
	w       http.ResponseWriter
	held    *budget
	b       []byte
	counted int64         // of b
	turn    func()        // ends the turn of the call; nil when it has ended
	begun   bool          // there were pieces
	waited  time.Duration // for the caller
}

// pass sends what there is, if it is too much to be held.
func (a *answer) pass() error {
	switch {
	case len(a.b) < pieceSize:
		return nil
	case a.begun:
		return a.send()
	case a.hold():
		return nil
	}
	return a.begin()
}

// begin sends the first of several pieces.
func (a *answer) begin() error {
	a.begun = true
	a.endTurn() // the caller takes its time
	err := a.send()
	a.b = make([]byte, 0, 2*pieceSize)
	a.release()
	return err
}

// hold reports whether the document may be held as it is.
func (a *answer) hold() bool {
	more := int64(cap(a.b)) - a.counted
	if len(a.b) > maxWhole || more <= 0 {
		return len(a.b) <= maxWhole
	}
	ok, _ := a.held.try(more)
	if ok {
		a.counted += more
	}
	return ok
}

func (a *answer) endTurn() {
	if a.turn != nil {
		a.turn()
		a.turn = nil
	}
}

// release gives back what was counted.
func (a *answer) release() {
	if a.counted > 0 {
		a.held.give(a.counted)
		a.counted = 0
	}
}

func (a *answer) send() error {
	start := time.Now()
	err := Write(a.w, a.b)
	a.waited += time.Since(start)
	a.b = a.b[:0]
	return err
}

// finish sends the rest.
func (a *answer) finish() error {
	if !a.begun {
		a.w.Header().Set("Content-Length", strconv.Itoa(len(a.b)))
	}
	if a.begun || len(a.b) > shortSize {
		return a.send()
	}
	_ = http.NewResponseController(a.w).SetWriteDeadline(time.Now().Add(stall)) // the server flushes, and ends the deadline
	_, err := a.w.Write(a.b)
	return err
}

func (a *answer) add(s string) { a.b = append(a.b, s...) }

// reply writes a response with a value.
func (a *answer) reply(value any) error {
	a.add(replyStart + "<params>\n" + paramStart)
	if err := a.value(value, 0); err != nil {
		return err
	}
	a.add(paramEnd + "</params>\n" + replyEnd)
	return nil
}

// value writes a value: lists item after item, long texts part by part.
func (a *answer) value(value any, depth int) error {
	switch v := value.(type) {
	case Text:
		return a.text(v, v.Size())
	case string:
		if len(v) > pieceSize {
			return a.text(strings.NewReader(v), int64(len(v)))
		}
	case results:
		a.add(arrayStart)
		for item := range v {
			if err := a.value(item, depth+1); err != nil {
				return err
			}
		}
		a.add(arrayEnd)
		return nil
	}
	list := reflect.ValueOf(value)
	if list.Kind() != reflect.Slice || list.Type() == mapType || list.Type().Elem().Kind() == reflect.Uint8 {
		b, err := encoder{}.appendValue(a.b, value, depth)
		if err != nil {
			return err
		}
		a.b = b
		return a.pass()
	}
	depth++
	if depth > maxDepth {
		return errDepth
	}
	a.add(arrayStart)
	for i := range list.Len() {
		if err := a.item(list.Index(i), depth); err != nil {
			return err
		}
	}
	a.add(arrayEnd)
	return nil
}

func (a *answer) item(v reflect.Value, depth int) error {
	if v.Kind() == reflect.Interface {
		return a.value(v.Interface(), depth)
	}
	b, err := encoder{}.appendReflect(a.b, v, depth)
	if err != nil {
		return err
	}
	a.b = b
	return a.pass()
}

// text writes a long string. A character that a part cuts comes with the next.
func (a *answer) text(from io.ReaderAt, size int64) error {
	a.add(stringStart)
	if size > maxWhole && !a.begun {
		if err := a.begin(); err != nil {
			return err
		}
	}
	part := make([]byte, min(size, pieceSize))
	for at := int64(0); at < size; {
		n, err := from.ReadAt(part[:min(size-at, pieceSize)], at)
		if n == 0 && err == io.EOF {
			break // the file has become shorter
		}
		if n == 0 {
			return err
		}
		if at+int64(n) < size {
			n -= incomplete(part[:n])
		}
		at += int64(n)
		a.b = encoder{}.appendText(a.b, string(part[:n]))
		if err := a.pass(); err != nil {
			return err
		}
	}
	a.add(stringEnd)
	return nil
}

// incomplete is how many bytes at the end begin a character that goes on.
func incomplete(data []byte) int {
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
