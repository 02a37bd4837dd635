package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// CallPath is where a node takes calls of the method table from its peers. Earlier releases have only their dashboards call there.
const CallPath = "/cluster/dashboard/call"

// callPatience is how long a peer may take to begin its answer.
const callPatience = 5 * time.Second

const (
	// maxCall and maxCallAnswer bound a call of a peer and its answer, in bytes.
	maxCall       = 1 << 20
	maxCallAnswer = 64 << 20
)

// A Table calls methods by their names: an *rpc.Table.
type Table interface {
	Call(ctx context.Context, name string, params []any) (any, error)
}

// Call calls a method on a peer, for the caller of ctx. A fault is an error as it is.
func (n *Node) Call(ctx context.Context, identifier, method string, args ...any) (any, error) {
	body, err := rpc.EncodeCall(method, args...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	slow := time.AfterFunc(callPatience, cancel)
	resp, err := n.Request(ctx, http.MethodPost, identifier, CallPath, body)
	if !slow.Stop() {
		err = errors.New("it does not answer")
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if err := Forbidden(resp); err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("it answers %s", resp.Status)
	}
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxCallAnswer))
	if err != nil {
		return nil, err
	}
	return rpc.DecodeReply(answer)
}

// TakeCalls answers the calls of peers. The head of an answer goes ahead: the call may take its time.
func TakeCalls(table Table) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxCall))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		method, params, err := rpc.DecodeCall(body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		rc := http.NewResponseController(w)
		rc.SetReadDeadline(time.Time{}) // an error means that there is none
		rc.SetWriteDeadline(time.Time{})
		w.Header().Set("Content-Type", "text/xml")
		if rc.Flush() != nil {
			return
		}
		value, err := table.Call(r.Context(), method, params)
		var reply []byte
		if err == nil {
			reply, err = rpc.EncodeLenientReply(value)
		}
		if err != nil {
			reply = rpc.EncodeFault(rpc.AsFault(err))
		}
		w.Write(reply) // an error means that nobody waits any more
	})
}

// Plain returns a value as XML-RPC brings it: what a method of this node returns is then as what comes from a peer.
func Plain(value any) (any, error) {
	reply, err := rpc.EncodeLenientReply(value)
	if err != nil {
		return nil, err
	}
	return rpc.DecodeReply(reply)
}
