package appdata

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
)

// messageTimeout limits the wait for the receiver of a transfer, which may have to verify and sync all data.
const messageTimeout = 15 * time.Minute

// A transfer is a call that carries the messages of a snapshot.Sender, each after its length. An empty message and a
// transferEnd follow the last one.
type transfer struct {
	requests  *io.PipeWriter
	responses *io.PipeReader
	cancel    context.CancelCauseFunc
	// err is the result of the call, once done is closed.
	err error
	// wasRefused is true if err is the response of the receiver.
	wasRefused bool
	done       chan struct{}
}

// A transferEnd asks the receiver to keep what it has received.
type transferEnd struct {
	// Time is the instant of the snapshot by the sender's clock, and Age is how long ago that was.
	Time        time.Time     `json:"time"`
	Age         time.Duration `json:"age"`
	IsUnchanged bool          `json:"unchanged,omitempty"`
	// Counter is the counter that the data node has stored for a copy. It is nil in a move.
	Counter sticky.Counter `json:"counter,omitzero"`
}

// beginTransfer calls a node. The caller must close the result.
func (p peers) beginTransfer(ctx context.Context, nick string, q request) *transfer {
	ctx, cancel := context.WithCancelCause(ctx)
	in, requests := io.Pipe()
	responses, out := io.Pipe()
	t := &transfer{requests: requests, responses: responses, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(t.done)
		r, err := p.call(ctx, nick, call{request: q, in: in, out: out})
		t.err, t.wasRefused = err, r.Error != ""
		in.CloseWithError(t.err)
		out.CloseWithError(t.err)
	}()
	return t
}

func (t *transfer) limitWait() *time.Timer {
	return time.AfterFunc(messageTimeout, func() { t.cancel(fmt.Errorf("no response came for %v", messageTimeout)) })
}

// exchange is the Request function of a snapshot.Sender.
func (t *transfer) exchange(_ context.Context, body []byte) ([]byte, error) {
	defer t.limitWait().Stop()
	if err := writeMessage(t.requests, body); err != nil {
		return nil, err
	}
	return readMessage(t.responses)
}

// finish returns nil once the receiver has durably kept the data.
func (t *transfer) finish(r snapshot.Result, counter sticky.Counter) error {
	defer t.limitWait().Stop()
	end, err := json.Marshal(transferEnd{Time: r.Time, Age: time.Since(r.Time), IsUnchanged: r.Unchanged, Counter: counter})
	if err != nil {
		return err
	}
	if writeMessage(t.requests, nil) == nil {
		_ = writeMessage(t.requests, end) // A write fails only with the error of the call.
	}
	<-t.done
	return t.err
}

func (t *transfer) close() {
	t.cancel(nil)
	t.responses.Close()
	<-t.done
}

// receiveTransfer passes the messages of a call to a receiver.
func receiveTransfer(ctx context.Context, c call, receiver *snapshot.Receiver) (end transferEnd, err error) {
	if in, canClose := c.in.(io.Closer); canClose {
		defer context.AfterFunc(ctx, func() { in.Close() })()
	}
	body, err := readMessage(c.in)
	for err == nil && len(body) > 0 {
		body, err = receiver.Handle(ctx, body)
		if err == nil {
			err = writeMessage(c.out, body)
		}
		if err == nil {
			body, err = readMessage(c.in)
		}
	}
	if err == nil {
		body, err = readMessage(c.in)
	}
	if err == nil {
		err = json.Unmarshal(body, &end)
	}
	if err == nil && !receiver.IsComplete() && (!end.IsUnchanged || receiver.Base == "") {
		err = errors.New("the transfer has ended before the data was complete")
	}
	return end, cmp.Or(context.Cause(ctx), err)
}

func writeMessage(w io.Writer, body []byte) error {
	_, err := w.Write(binary.BigEndian.AppendUint32(nil, uint32(len(body))))
	if err == nil && len(body) > 0 {
		_, err = w.Write(body)
	}
	return err
}

func readMessage(r io.Reader) ([]byte, error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, err
	}
	if size > snapshot.MaxBody {
		return nil, fmt.Errorf("a message of the transfer has %d bytes, which is too long", size)
	}
	body := make([]byte, size)
	_, err := io.ReadFull(r, body)
	return body, err
}
