package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// CallPath is the URL path at which a node accepts XML-RPC calls from its peers. Despite the name, it serves
// all such calls, and not only those of the dashboard.
const CallPath = "/cluster/dashboard/call"

// suspectTimeout is how long a suspected peer may take to send the response headers of a call. Other peers get
// transit.MinTimeout.
const suspectTimeout = 5 * time.Second

const (
	// maxCall and maxCallResponse limit the size in bytes of a call between nodes and of its response.
	maxCall         = 1 << 20
	maxCallResponse = 64 << 20
)

// A Table calls RPC methods by name. *rpc.Table implements it.
type Table interface {
	Call(ctx context.Context, name string, params []any) (any, error)
}

// Call calls an RPC method on a peer, on behalf of the caller in ctx. A fault from the peer is returned
// unchanged.
func (n *Node) Call(ctx context.Context, identifier, method string, args ...any) (any, error) {
	body, err := rpc.EncodeCall(method, args...)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, timeout := transit.AfterFunc(ctx, transit.MinTimeout, cancel)
	ctx, earlyTimeout := transit.AfterFunc(ctx, suspectTimeout, func() {
		if n.isResponsive(identifier) {
			return
		}
		wasWaiting := timeout.Stop()
		if wasWaiting {
			cancel()
		}
	})
	defer earlyTimeout.Stop()
	resp, err := n.Request(ctx, http.MethodPost, identifier, CallPath, body)
	if err == nil {
		defer resp.Body.Close()
	}
	if !timeout.Stop() {
		err = errors.New("it does not respond")
	}
	if err != nil {
		return nil, err
	}
	if err := Forbidden(resp); err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("it responded with %s", resp.Status)
	}
	response, err := readResponse(ctx, resp.Body)
	if err != nil {
		return nil, err
	}
	return rpc.DecodeReply(response)
}

// isResponsive reports whether a peer is running, and has not fallen silent.
func (n *Node) isResponsive(identifier string) bool {
	peer := n.View().Instance(identifier)
	return peer != nil && peer.State == cluster.InstanceRunning && !peer.IsSuspected
}

// CallHandler returns the handler for RPC calls from peers. It sends the response headers before it calls the
// method, so that a slow method does not run into the peer's header timeout.
func CallHandler(table Table) http.Handler {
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
		// Errors are ignored: they mean that the connection has no deadlines to clear.
		rc.SetReadDeadline(time.Time{})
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
		// A write error means that the peer has stopped waiting.
		w.Write(reply)
	})
}

// NormalizeValue encodes a value as XML-RPC and decodes it again, so that the result of a local method has the
// same Go types as a result received from a peer.
func NormalizeValue(value any) (any, error) {
	reply, err := rpc.EncodeLenientReply(value)
	if err != nil {
		return nil, err
	}
	return rpc.DecodeReply(reply)
}
